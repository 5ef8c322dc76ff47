# shellcheck shell=bash
# shellcheck disable=SC2016,SC2034
# One manager and two machines that are only workers: joining, resuming, losing the manager, a network or the power, and draining.
use fleet
fleet_up h1 h2 h3

manager() { starts h1 cluster init --node-id m1 --manager-only --node-down 4s --metrics-addr off; }
# works HOST ARGUMENTS...: a worker's daemon there.
works() { starts "$@" --cni-subnet 10.99.0.0/24; }
refused() {
  local host=$1 pattern=$2
  shift 2
  if on "$host" timeout 20 "$WARREN" "$@" >"${log:?}/refused" 2>&1; then echo "it was not refused" && return 1; fi
  grep -q "^error: .*$pattern" "$log/refused" || { cat "$log/refused"; return 1; }
}

check "the manager starts" manager
token=$(w h1 cluster join-token worker -q)
manager_token=$(w h1 cluster join-token manager -q)
check "a manager's token makes no worker" refused h2 "for a manager" worker start --manager h1:8080 --token "$manager_token" --node-id w2
check "a token of another cluster is refused before anything is said" refused h2 "cluster" worker start --manager h1:8080 \
  --token "$(printf '0%.0s' {1..64})" --node-id w2
check "a manager that is not there is named" refused h2 "h9:8080" worker start --manager h9:8080 --token "$token" --node-id w2
check "nothing to resume" refused h2 "holds no worker" worker start
require "a worker joins" works h2 worker start --manager h1:8080 --token "$token" --node-id w2 --label zone=a
check "which nobody reads among its arguments" lacks "$token" on h2 ps -eo args=
require "another joins" works h3 worker start --manager h9:8080,h1:8080 --token "$token" --node-id w3 --label zone=b
check "the manager knows both" eventually 10 equal "$(w h1 node list | awk '$2 == "worker" && $3 == "ready"' | wc -l)" 2
check "the token is nowhere in a log" finds_nothing grep -q "$token" "$log"/*.log
ends TERM h3
check "its directory is no manager's" refused h3 "belongs to node w3" cluster init
check "nor another node's" refused h3 "belongs to node w3, not w9" worker start --node-id w9
check "it resumes with neither managers nor token" works h3 start

for host in h2 h3; do c "$host" images import "$MACHINE/web.tar" >/dev/null; done
check "a service on both" w h1 service create web --image web:demo --replicas 4 --stop-timeout 1s --timeout 120s
spread() { runs_containers h2 2 && runs_containers h3 2; }
check "two on each" spread
check "a command in a container elsewhere" equal "$(w h1 service exec web -- echo hello)" hello
answers() { w h1 service logs web --tail 1; }
check "logs from elsewhere" answers

before=$(runs h3)
ends KILL h3
check "a killed worker is started again" works h3 start
alike() { equal "$(runs h3)" "$before"; }
check "and takes up what ran on" eventually 10 alike

echo "  -- without a manager"
before=$(runs h2)
ends KILL h1
crashed=$(runs h2 | awk 'NR == 1 { print $2 }')
on h2 kill -9 "$crashed"
check "what crashed is started again" eventually 30 runs_containers h2 2
fleet_power_off h3
fleet_boot h3
check "after a power cut the worker resumes" works h3 start
check "and so does what it ran" eventually 30 runs_containers h3 2
check "the manager returns" manager
reported() {
  replicas_are h1 web 4/4 && node_state_is h1 w2 ready && node_state_is h1 w3 ready &&
    w h1 service ps web | grep -q ' w3 .* 1 '
}
check "and learns within 15 s what happened" eventually 15 reported
check "nobody touched what ran on" equal "$(runs h2 | grep -c -F "$(tail -1 <<<"$before")")" 1

echo "  -- a manager that is cut off from all workers"
before=$(runs h2 && runs h3)
both() { node_state_is h1 w2 "$1" && node_state_is h1 w3 "$1"; }
fleet_cut h1
check "it takes both for down" eventually 30 both down
check "and does not count what it knows nothing of" replicas_are h1 web 0/4
fleet_heal h1
# Their logs come over their sessions.
returned() { both ready && answers; }
check "both return" eventually 30 returned
check "to what they ran before" equal "$(runs h2 && runs h3)" "$before"
check "which is all there is" replicas_are h1 web 4/4

echo "  -- a worker that is cut off"
kept=$(runs h2)
check "a service that can only be there" w h1 service create changed --image web:demo --constraint node.id==w3 --stop-timeout 1s --timeout 60s
echo 'services: {gone: {image: web:demo, stop_grace_period: 1s,
  deploy: {placement: {constraints: [node.id==w3]}, update_config: {monitor: 0s}}}}' >"$FLEET/edge.yaml"
deploy_edge() { w h1 stack deploy -c "$FLEET/edge.yaml" edge --timeout 60s; }
check "and a stack with another" deploy_edge
fleet_cut h3
start=$(now_ms)
check "its tasks run elsewhere" eventually 30 runs_containers h2 4
echo "        after $(($(now_ms) - start)) ms (--node-down 4s)"
check "it is shown as down" node_state_is h1 w3 down
check "what it runs goes on there" runs_containers h3 4
check "a deploy that changes nothing there succeeds, and names it" says 'w3 is down' deploy_edge
check "a service is deleted meanwhile" w h1 service delete edge_gone --detach
check "and another changed" w h1 service update changed --env-add STEP=2 --update-monitor 1s --detach
fleet_heal h3
start=$(now_ms)
few() { [ "$(runs h3 | wc -l)" -le 2 ]; }
check "when it is back the duplicates go within 10 s, and what was deleted" eventually 10 few
echo "        after $(($(now_ms) - start)) ms"
# shellcheck disable=SC2016 # the container's shell expands it
newest() { runs_containers h3 1 && equal "$(w h1 service exec changed -- sh -c 'echo $STEP')" 2; }
check "what was changed is so within 15 s" eventually $((15 - ($(now_ms) - start) / 1000)) newest
echo "        after $(($(now_ms) - start)) ms"
check "it is deleted, too" w h1 service delete changed --timeout 60s
check "the others were left alone" equal "$(runs h2 | grep -c -F "$kept")" 2
check "it is ready again" eventually 10 node_state_is h1 w3 ready

echo "  -- drain"
check "more replicas go to the empty node" w h1 service scale web --replicas 6 --timeout 60s
check "they did" runs_containers h3 2
# A slot is only given up when another runs: the count never drops.
: >"$log/counts"
while [ ! -e "$log/drained" ]; do w h1 service list | awk '$1 == "web" { print $2 }' >>"$log/counts"; done &
watcher=$!
start=$(now_ms)
check "a drain moves what is there" w h1 node drain w2 --timeout 120s
echo "        after $(($(now_ms) - start)) ms"
touch "$log/drained"
wait $watcher
check "without a replica missing at any time" equal "$(sort -u "$log/counts")" 6/6
check "nothing runs there any more" runs_containers h2 0
check "all run elsewhere" runs_containers h3 6
check "the node can be used again" w h1 node activate w2
check "a label moves what needs it" w h1 node label w2 disk=ssd
check "a service for that label" w h1 service create fast --image web:demo --constraint node.labels.disk==ssd --stop-timeout 1s --timeout 60s
check "is where the label is" runs_containers h2 1

echo "  -- a daemon that drains its node when it stops"
availability() { equal "$(w h1 node inspect w3 -o json | jq -r .availability)" "AVAILABILITY_$1"; }
ends TERM h3
check "it is told so" works h3 start --drain
check "what ran there goes on" eventually 10 runs_containers h3 6
signals TERM h3
check "it stops" eventually 60 is_off h3
check "and all run elsewhere by then" runs_containers h2 7
check "without it nothing is missing" replicas_are h1 web 6/6
check "it starts again" works h3 start
check "and the node takes tasks again" eventually 10 availability ACTIVE
check "it is drained by hand" w h1 node drain w3
ends TERM h3
check "and its daemon started again" works h3 start
check "which leaves it drained" availability DRAIN
check "it takes tasks again" w h1 node activate w3

for service in web fast; do w h1 service delete "$service" --timeout 60s >/dev/null 2>&1 || true; done
empty() { runs_containers h2 0 && runs_containers h3 0; }
check "nothing is left" empty
