# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# A patch day: three managers reboot in turn under load, without a drain, and each kind of data stays where it was.
use data
VOLUME=/www "$E2E/../../scripts/web-image.sh" "$MACHINE/volume.tar" web:volume
hosts=(h1 h2 h3)
fleet_up "${hosts[@]}"
for host in "${hosts[@]}"; do mount_srv "$host"; done
require "a cluster begins" with_systemd_stub starts h1 cluster init --node-id h1 --node-down 5s
token=$(api cluster join-token manager -q)
for host in h2 h3; do
  check "$host joins" with_systemd_stub \
    starts $host manager join --leader h1:8080 --node-id $host --token "$token" --node-down 5s
done
check "all three vote" eventually 60 voters_are h1 3
for host in "${hosts[@]}"; do
  for image in web volume; do c "$host" images import "$MACHINE/$image.tar" >/dev/null; done
done
compose_on() { on "$1" env -C /srv/shop "$WARREN" compose "${@:2}"; }

echo "  -- data on each node"
compose h1:shop "$(IMAGE=web:volume svc db '')"
check "a database with the VOLUME of its image" compose_on h1 up -d
check "runs on h1" runs_on shop_db h1
mark shop_db /www db
put h2 expected/marker expected
check "a path that is expected on every node" create expected --mount /srv/expected:/d
api volume create rows --node h3 >/dev/null
check "a named volume" create named --mount rows:/d
mark named /d named
has_all_data() { has shop_db /www db && has expected /d expected && has named /d named; }

put h2 shop/backups/marker backups
put h2 shop/conf/marker first
compose h2:shop "$(IMAGE=web:volume svc db './backups:/backups, ./conf:/conf:ro')"
check "the owner adds two paths, and deploys from another node" compose_on h2 up -d
check "the database keeps its data" has shop_db /www db
check "and gets the files" has shop_db /backups backups

echo "  -- reboots"
check "a service of three replicas" \
  create web --replicas 3 --publish 8088:80,mode=mesh --stop-timeout 1s
# begin_load HOST: requests to that node's port, until stop_load.
begin_load() {
  rm -f "$log/stop-load"
  on "$1" python3 "$E2E/helpers/load.py" "http://$1:8088/" 10 "$log/stop-load" >"$log/load.out" 2>&1 &
  load_pid=$!
}
declare -A waiting=([h1]=shop_db [h2]=expected [h3]=named)
for host in "${hosts[@]}"; do
  API=$(other_than "$host")
  check "$API answers" eventually 30 on "$API" curl -fsS -m 2 "http://$API:8088/"
  begin_load "$API"
  begin_shutdown "$host"
  check "$host shuts down" eventually 90 is_off "$host"
  fleet_power_off "$host"
  check "its replica was replaced before that" eventually 20 replicas_are "$API" web 3/3
  check "it stays off until it would count as lost" eventually 60 node_is "$host" DOWN
  check "status says that it reboots, and alerts only of its service" eventually 20 status_holds \
    '.rebootingNodes == [$host] and [.conditions[] | select(.silenced | not).subject.name] == [$service]' \
    --arg host "$host" --arg service "${waiting[$host]}"
  if [ "$host" = h3 ]; then
    check "draining a second manager warns" says 'bring back h3 first' api node drain h2 --force --detach
    check "and status names it" refuses 1 'Drained: h2' api status
    api node activate h2 >/dev/null
  fi
  boot "$host"
  check "it boots" with_systemd_stub starts "$host" start
  check "and is ready" eventually 60 node_state_is "$API" "$host" ready
  check "each kind of data is where it was" has_all_data
  check "no request was lost" stop_load
done

echo "  -- an edit of a read-only path"
put h2 shop/conf/marker second
put h2 shop/conf/added added
check "the outdated copy is a condition" eventually 60 status_holds 'any(.conditions[]?; .kind == "copy-outdated")'
check "a restart beside the original" compose_on h2 restart
check "sends it" prints_words shop_db 'cat /conf/marker /conf/added /www/marker' 'second added db'
check "which ends the condition" status_holds 'all(.conditions[]?; .kind != "copy-outdated")'
task=$(running shop_db '.[0].id')
check "another restart" compose_on h2 restart
check "keeps the task" equal "$(running shop_db '.[0].id')" "$task"

echo "  -- a shutdown without a quorum"
for host in h2 h3; do fleet_power_off $host; done
begin_shutdown h1
check "does not hang for a manager" eventually 60 is_off h1
check "and says that none answered" grep shutdown.no-answer "$log/h1.log"
fleet_down
