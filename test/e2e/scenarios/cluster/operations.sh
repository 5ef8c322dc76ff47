# shellcheck shell=bash disable=SC2016,SC2154
# Stored operations on three managers and two workers: they finish although the client and the leader are killed.
use fleet probes
fleet_up h1 h2 h3 h4 h5
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1 --manager-only
token=$(api cluster join-token manager -q)
for host in h2 h3; do
  require "$host joins" starts $host manager join --leader h1:8080 --node-id $host --token "$token" --manager-only
done
token=$(api cluster join-token worker -q)
for host in h4 h5; do
  require "$host joins" starts $host worker start --manager h1:8080,h2:8080,h3:8080 --node-id $host --token "$token"
done
load_image h4 h5 >/dev/null

newest() { api operation list -o json | jq -r ".[0].$1"; }
newest_is() { equal "$(newest "$1")" "$2"; }
directories() { on "$1" ls /var/lib/warren/volumes | xargs; }
has_no_directory() { equal "$(directories "$1")" ""; }
# A copy to or from h5 then takes about ten seconds.
throttle() { ip netns exec "$FABRIC" tc qdisc add dev h5 root tbf rate 4mbit burst 32k latency 50ms; }
unthrottle() { ip netns exec "$FABRIC" tc qdisc delete dev h5 root; }

# client ARGUMENTS...: runs the CLI in the background, as from a terminal. `signal_client SIGNAL` signals it.
client() {
  rm -f "$log/status"
  {
    status=0
    on "$API" sh -c 'echo $$ >"$0"; exec env --default-signal "$@"' "$log/client" "$WARREN" "$@" || status=$?
    echo $status >"$log/status"
  } >"$log/client.out" 2>&1 </dev/null &
}
signal_client() { on "$API" kill "-$1" "$(cat "$log/client")"; }
client_ends_with() { eventually 60 test -s "$log/status" && cat "$log/client.out" && equal "$(cat "$log/status")" "$1"; }

# kill_client_and_leader ARGUMENTS...: the first a second after the operation began, the second after two.
kill_client_and_leader() {
  leader=$(api cluster info -o json | jq -r .leaderId)
  if [ "$leader" = h1 ]; then API=h2; else API=h1; fi
  client "$@"
  eventually 20 newest_is state OPERATION_STATE_RUNNING || return 1
  sleep 1
  signal_client KILL
  sleep 1
  newest_is state OPERATION_STATE_RUNNING && ends KILL "$leader"
}

cat >"$MACHINE/shop.yaml" <<'END'
services:
  db:
    image: web:demo
    # It ignores SIGTERM, so stopping it takes the whole grace period, unless the test lets it exit.
    command: [sh, -c, "trap '' TERM; until [ -e /data/exit ]; do sleep 0.2; done"]
    stop_grace_period: ${GRACE:-0s}
    volumes: ["data:/data"]
    networks: [default, proxy]
    secrets: [password]
    deploy: {update_config: {monitor: 0s}}
volumes: {data: }
networks: {proxy: {external: true}}
secrets: {password: {content: hunter2}}
END
deploy() { on "$API" env "GRACE=${1:-0s}" "$WARREN" stack deploy -c "$MACHINE/shop.yaml" shop --timeout 2m; }
api network create proxy >/dev/null
api node drain h5 >/dev/null 2>&1
check "a stack is deployed" deploy
api node activate h5 >/dev/null
sum=$(run shop_db 'busybox head -c 5000000 /dev/urandom >/data/rows; busybox sha256sum /data/rows')
has_its_data() { runs_on shop_db "$1" && prints shop_db 'busybox sha256sum /data/rows' "$sum"; }

echo "  -- cancelling a move"
throttle
check "--detach returns at once" says 'Move of shop_data to h5 has begun' api volume move shop_data --detach
move=$(newest id)
check "the list shows its progress" eventually 20 says 'copying shop_data' api operation list
client volume move shop_data
check "the same command attaches" eventually 20 grep -q 'copying shop_data' "$log/client.out"
signal_client INT
check "Ctrl-C cancels it" client_ends_with 130
check "it was the same operation" equal "$(newest id) $(newest state)" "$move OPERATION_STATE_CANCELLED"
check "the service runs where it did" eventually 30 has_its_data h4
check "and the target keeps nothing" eventually 20 has_no_directory h5

echo "  -- a drain"
check "the client and the leader are killed" kill_client_and_leader node drain h4 --move-volumes
check "the drain finishes" eventually 90 newest_is state OPERATION_STATE_SUCCEEDED
unthrottle
check "the node drains" equal "$(api node inspect h4 -o json | jq -r .availability)" AVAILABILITY_DRAIN
check "the service has its data on the other node" eventually 30 has_its_data h5
original=$(api volume list --deleted -o json | jq -r '.[].id')
check "the original is in the trash" equal "$(api volume list --deleted -o json | jq -r '.[].nodeId')" h4
check "until it is deleted" api volume delete --now "$original"
check "no copy is left" equal "$(directories h4)/$(directories h5)" "/$(volume shop_data .dataId)"
check "the old leader returns" starts "$leader" start

echo "  -- an export"
run shop_db 'busybox head -c 60000000 /dev/zero >/data/large'
on "$API" mkfifo "$MACHINE/unread"
on "$API" sh -c 'echo $$ >"$0"; exec 3<>"$1"; exec "$2" volume export shop_data - --stop >&3' \
  "$log/client" "$MACHINE/unread" "$WARREN" 2>/dev/null </dev/null &
check "an export that is not read stops the service" eventually 30 newest_is step OPERATION_STEP_COPYING
export_id=$(newest id)
check "a second export shares the stop" api volume export shop_data "$MACHINE/shop.tar" --stop
check "of the same operation" equal "$(newest id) $(newest state)" "$export_id OPERATION_STATE_RUNNING"
check "the stop is cancelled while the client hangs" api operation cancel "$export_id"
check "and the service runs again" eventually 30 has_its_data h5
signal_client KILL

echo "  -- a deletion"
check "the service now takes long to stop" deploy 5m
data=/var/lib/warren/volumes/$(volume shop_data .dataId)/data
check "the client and the leader are killed" kill_client_and_leader stack delete shop --volumes
check "a deploy is refused meanwhile" eventually 10 refuses 1 'is being deleted' deploy
on h5 touch "$data/exit"
check "the deletion finishes" eventually 60 newest_is state OPERATION_STATE_SUCCEEDED
check "nothing is left" equal "$(names service list)$(names secret list)$(names volume list)" ""
check "the data is in the trash" equal "$(names volume list --deleted)" shop_data
check "undelete" api volume undelete shop_data
check "brings it back" equal "$(api volume export shop_data - | tar -xO ./rows | sha256sum)" "${sum%% *}  -"
check "it goes to the trash again" api volume delete shop_data
check "which is emptied on request" api volume delete shop_data --now
check "and frees the disk" equal "$(directories h5)" ""
check "but the external network" equal "$(names network list)" "default proxy"
check "the stack is not found" refuses 3 'there is no stack shop' api stack inspect shop
