# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# Two workers lose power in turn. The replicas spread again in between, so a client is served throughout, apart from
# the seconds of detection. A move that fails is undone, and none takes a replica away from its files. A task that
# crashes on one node tries the other, and a broken image does not go on moving.
use leases
VOLUME=/www "$E2E/../../scripts/web-image.sh" "$MACHINE/volume.tar" web:volume
fleet_up h1 h2 h3
for host in h1 h2 h3; do mount_srv $host; done
require "a cluster begins" starts h1 cluster init --node-id h1 --node-down 5s
c h1 images import "$MACHINE/web.tar" >/dev/null
for host in h2 h3; do require "$host joins" join $host $host; done

# containers_of HOST SERVICE: the ids of those that run there, according to containerd.
containers_of() {
  c "$1" containers list -q "labels.\"warren.service\"==$2" | grep -Fxf <(runs "$1" | cut -d' ' -f1) || true
}
# host_runs HOST SERVICE COUNT
host_runs() { equal "$(containers_of "$1" "$2" | wc -l)" "$3"; }
app_runs() { host_runs "$1" site_app "$2"; }
is_spread() { app_runs h2 1 && app_runs h3 1; }
events_of() { api events --since 1h --service "$1" -o json; }
# has_event SERVICE PATTERN
has_event() { events_of "$1" | jq -r '.message // empty' | tee /dev/stderr | grep -E "$2"; }
rollout_has_ended() { equal "$(api service inspect "$1" -o json | jq -r .rollout.state)" ROLLOUT_STATE_COMPLETED; }
on_workers='replicas: 2, placement: {constraints: [node.id!=h1]}'

# A server outside the containers. Its log says which node asked for which file.
outside=http://10.250.0.11:9000
for file in health news; do put h1 outside/$file ok; done
on h1 busybox httpd -f -vv -p 9000 -h /srv/outside </dev/null >/dev/null 2>"$log/outside" &
disown

put h1 site/conf/marker menu
compose h1:site "$(GRACE=1s svc app ./conf:/www/conf:ro "$on_workers")"
require "two replicas with a read-only path" on h1 env -C /srv/site "$WARREN" compose up -d
require "run on both workers" is_spread
compose h1:strict "  app: {image: web:demo, stop_grace_period: 0s," \
  "    deploy: {$on_workers, update_config: {order: stop-first}}," \
  "    healthcheck: {test: [CMD, wget, -qO, /dev/null, '$outside/health'], interval: 2s, retries: 3}}"
check "a stop-first service checks the outside server" api stack deploy -c /srv/strict/compose.yaml strict
require "a client" create client --constraint node.id==h1 --network site_default

# The client notes the time and the answer of each request.
inside h1 client sh -c \
  'until [ -e "$0" ]; do echo "$(date +%s) $(curl -fs -m 2 http://app/conf/marker)"; sleep 0.3; done' \
  "$log/stop-client" >"$log/answers" 2>&1 &
client=$!
is_served() { equal "$(tail -n 10 "$log/answers" | grep -c ' menu$')" 10; }
require "is served" eventually 60 is_served
cuts=()
cut_power() { cuts+=("$EPOCHSECONDS") && fleet_power_off "$1"; }
fails_only_during_detection() {
  awk -v first="${cuts[0]}" -v second="${cuts[1]}" '
    function follows(cut) { return $1 >= cut && $1 <= cut + 20 }
    $2 != "menu" && !follows(first) && !follows(second) { print "failed at", $1, "cuts at", first, second; bad = 1 }
    END { exit bad }' "$log/answers"
}

echo "  -- the first worker loses power"
cut_power h2
check "both replicas run on the other" eventually 90 app_runs h3 2
put h3 sole/marker files
compose h1:sole "$(svc app /srv/sole:/www/conf:ro "$on_workers")"
check "a new service reads a path that only the other has" api stack deploy -c /srv/sole/compose.yaml sole
on h1 nft "add table ip outside; add chain ip outside input { type filter hook input priority -1; };
  add rule ip outside input ip saddr 10.250.0.12 tcp dport 9000 reject with tcp reset"
boot h2
require "it returns, and cannot reach the outside server" starts h2 start
returned_at=$SECONDS
check "without its replica" eventually 60 app_runs h2 0

echo "  -- meanwhile, tasks crash"
check "a service needs the outside server" create poller --constraint 'node.id!=h1' --detach -- \
  sh -c "while wget -qO /dev/null $outside/news; do sleep 1; done; exit 1"
has_crashed_on() { events_of poller | jq -es "any(.action == \"crashed\" and .nodeId == \"$1\")"; }
check "and crashes on the empty node" eventually 60 has_crashed_on h2
check "another crashes wherever it runs" create broken --constraint 'node.id!=h1' --detach -- sh -c 'exit 1'
check "the first ends on the node that reaches the server" eventually 120 grep '10\.250\.0\.13.*/news' "$log/outside"
check "and runs only there" eventually 30 runs_on poller h3
check "an event says why" has_event poller 'another node|other node'
has_moved_once() { equal "$(api service ps broken --all -o json | jq -r '[.[].nodeId] | sort | join(" ")')" "h2 h3"; }
check "the other tries a second node" eventually 120 has_moved_once
is_crash_loop() { status_holds 'any(.conditions[]?; .kind == "crash-loop" and (tostring | test("broken")))'; }
check "and is still reported as a crash loop" is_crash_loop

echo "  -- the replicas spread again"
check "not before three minutes" throughout $((returned_at + 165 - SECONDS)) app_runs h3 2
check "but within ten" eventually $((returned_at + 600 - SECONDS)) is_spread
check "an event says why" has_event site_app 'moves, because all replicas share node h3'
check "the move ends" eventually 60 rollout_has_ended site_app
check "the stop-first service moves too" eventually 90 has_event strict_app 'moves, because'
check "but that is given up" eventually 90 has_event strict_app 'given up'
check "and it has its replica back" eventually 30 host_runs h3 strict_app 2
check "with nothing left to resume" eventually 10 rollout_has_ended strict_app
serves_its_files() {
  local address
  for address in $(addresses sole_app); do inside h3 sole_app curl -fsS -m 5 "http://$address/conf/marker"; done
}
check "both replicas with a path still serve it" equal "$(serves_its_files | xargs)" "files files"
check "the broken service has not moved again" has_moved_once
check "and is still a crash loop" is_crash_loop
api service delete broken poller >/dev/null 2>&1

echo "  -- the second worker loses power"
survivor=$(containers_of h2 site_app)
cut_power h3
check "both replicas run on the first" eventually 90 app_runs h2 2
check "one of them all the while" grep -Fx "$survivor" <<<"$(containers_of h2 site_app)"
check "the client is served" eventually 30 is_served
touch "$log/stop-client"
wait $client
check "its requests failed only in the seconds after a power cut" fails_only_during_detection
fleet_down
