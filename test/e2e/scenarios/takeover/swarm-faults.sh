# shellcheck shell=bash disable=SC2016,SC2154
# suite: test-all
# Nodes join beside a running Swarm. Takeovers from it are refused, fail and are interrupted, and Swarm keeps its data.
use swarm data
fleet_up h1 h2 h3 laptop
for host in h1 h2 h3; do mount_srv "$host"; done
require "a Swarm runs" swarm_up h1 h2 h3
laptop_up
require "and a registry" swarm_registry_up
push "$MACHINE/web.tar" box 1
# swarm_service NAME KEYS [DEPLOY-KEYS]
swarm_service() {
  echo "  $1: {image: 'laptop:5000/box:1', stop_grace_period: 0s, $2, deploy: {endpoint_mode: dnsrr${3:+, $3}}}"
}
on_node() { echo "placement: {constraints: ['node.hostname == $1']}"; }
# make_nodes AVAILABILITY HOST...
make_nodes() {
  local host
  for host in "${@:2}"; do swarm node update --availability "$1" "$host" >/dev/null; done
}

echo "  -- joining"
{ echo services: && swarm_service ui 'ports: [{target: 80, published: 8080, mode: host}]' 'mode: global'; } >"$STACKS/ui.yml"
swarm_deploy ui
require "Swarm holds 8080 on every node" eventually 60 swarm_runs ui_ui 3
require "cluster create" owner cluster create prod me@h1 --yes
require "node add of a worker" owner node add me@h2 --yes
on h1 iptables -A INPUT -p tcp --dport 24782 -j DROP
check "the check tries the port that Raft really has" refuses 1 'TCP port 24782 of h1' owner node add me@h3 --manager --yes
on h1 iptables -F INPUT
require "node add of a manager" owner node add me@h3 --manager --yes
require "node promote" owner node promote h2
ports() { owner node list -o json | jq -r '.[] | .apiAddress, .raftAddress | sub(".*:"; "")' | sort -u | xargs; }
check "all use their second ports" equal "$(ports)" '24781 24782'
check "a stack without data moves" says 'Taken over' owner takeover --swarm ui -c ui.yml
check "and has 8080" on laptop curl -fsS --noproxy '*' h1:8080 h2:8080 h3:8080

echo "  -- only volumes are left"
{ echo services: && swarm_service db 'volumes: ["data:/data"]' "$(on_node h2)" && echo 'volumes: {data: }'; } >"$STACKS/old.yml"
swarm_deploy old
eventually 60 swarm_runs old_db 1
in_task old_db sh -c 'echo rows >/data/file'
swarm stack rm --detach=false old >/dev/null 2>&1
eventually 60 eval 'equal "$(on h2 docker ps -qf name=old_db)" ""'
check "a one-off command is refused" refuses 1 'would start empty' owner compose -f old.yml -p old run --rm db true </dev/null
check "a deploy on Swarm's manager is refused" refuses 1 'Docker has its data on node h2' w h1 stack deploy -c "$STACKS/old.yml" old
on h2 sh -c 'echo "root ALL=(ALL) ALL" >>/etc/sudoers'
copy=$(grep -o "ssh h2 [^']*" <<<"$last_output")
check "the error's command copies the volume" on laptop env "PATH=$MACHINE/laptop/bin:${WARREN%/*}:$PATH" "HOME=$MACHINE/laptop" \
  sh -c "${copy/ssh h2/ssh root@h2}"
check "the deploy then has the data" eval 'owner stack deploy -c old.yml old && says rows owner service exec old_db -- cat /data/file'
on h3 sh -c 'echo more >"$(docker volume inspect -f "{{.Mountpoint}}" "$(docker volume create old_more)")/file"'
sed -i 's|"data:/data"|&, "more:/more"|; s|{data: }|{data: , more: }|' "$STACKS/old.yml"
check "a deploy that adds a volume is refused too" refuses 1 'old_more would start empty, and Docker has its data on node h3' \
  owner stack deploy -c old.yml old

echo "  -- between two restarts"
{
  echo services:
  swarm_service volume 'volumes: ["data:/data"]' 'restart_policy: {delay: 1h}'
  swarm_service path 'volumes: ["/srv/loop:/data"]' 'restart_policy: {delay: 1h}'
  swarm_service reader 'volumes: ["/srv/loop:/data:ro"], secrets: [token]'
  echo 'volumes: {data: }'
  echo 'secrets: {token: {external: true}}'
} >"$STACKS/loop.yml"
echo swarm | swarm secret create token - >/dev/null
echo warren | owner secret create token - >/dev/null
for host in h1 h2 h3; do on "$host" mkdir /srv/loop; done
# With both on one node, Swarm would spread them at the undo.
make_nodes pause h1 h3
swarm_deploy loop
for name in volume path; do
  eventually 60 swarm_runs "loop_$name" 1
  in_task "loop_$name" sh -c "echo $name >/data/file"
  on h2 sh -c 'docker kill "$(docker ps -qf "name=$0")"' "loop_$name" >/dev/null
  eventually 60 swarm_runs "loop_$name" 0
done
make_nodes active h1 h3
check "the takeover warns of a path that is only read" says 'loop_reader reads /srv/loop from the disk of h2' \
  owner takeover --swarm loop -c loop.yml
check "and of a secret that Warren has too" grep -F "Warren has secret token already" <<<"$last_output"
check "the undo" owner takeover --undo --swarm loop
check "leaves Warren's own secret" says '"token"' owner secret list -o json
for name in volume path; do
  check "starts the service beside its $name" eventually 30 says "$name" in_task "loop_$name" cat /data/file
done

echo "  -- scaled to 0"
{ echo services: && swarm_service db 'volumes: ["data:/data"]' && echo 'volumes: {data: }'; } >"$STACKS/idle.yml"
make_nodes pause h1 h3
swarm_deploy idle
eventually 60 swarm_runs idle_db 1
in_task idle_db sh -c 'echo old >/data/file'
swarm service scale --detach idle_db=0 >/dev/null
eventually 60 eval 'equal "$(on h2 docker ps -aqf name=idle_db)" ""'
make_nodes active h1 h3
require "a takeover" owner takeover --swarm idle -c idle.yml
check "the service starts in Warren, and writes" \
  eval 'owner service start idle_db && owner service exec idle_db -- sh -c "echo new >>/data/file" </dev/null'
check "the undo says where its data is" says 'idle_db has no task, and its data is on h2' owner takeover --undo --swarm idle
require "another takeover" owner takeover --swarm idle -c idle.yml
make_nodes pause h2
swarm_deploy idle
require "a deploy to Swarm starts it on another node" eventually 60 swarm_runs idle_db 1
make_nodes active h2
check "the undo" owner takeover --undo --swarm idle --keep warren
check "starts it beside its data" eventually 30 eval 'equal "$(in_task idle_db cat /data/file | xargs)" "old new"'

echo "  -- refusals"
echo key | swarm secret create key - >/dev/null
for host in h1 h2 h3; do on "$host" sh -c 'mkdir /srv/files; echo stale >/srv/files/owner'; done
stack() {
  echo services:
  swarm_service log "volumes: ['log:/data'], environment: [MODE=${MODE:-a}]${1:+, $1}" \
    'replicas: 5, placement: {constraints: [node.hostname != h1]}'
  swarm_service files 'volumes: ["/srv/files:/data"]'
  swarm_service cron "secrets: [key]" 'replicas: 0, labels: [swarm.cronjob.enable=true, "swarm.cronjob.schedule=0 30 2 * * *"]'
  echo "volumes: {log: {name: '${LOG:-log-{{.Task.Slot\}\}}'}}"
  echo 'secrets: {key: {external: true}}'
}
reports() { { owner status -o json || true; } | jq -en --arg kind "$1" 'input | any(.conditions[]?; .kind == $kind)'; }
take() { owner takeover --swarm app -c app.yml --timeout 60s "$@"; }
stack >"$STACKS/app.yml"
swarm_deploy app
require "a stack runs" eventually 60 eval 'swarm_runs app_log 5 && swarm_runs app_files 1'
# in_slot NUMBER COMMAND...
in_slot() {
  local host
  host=$(swarm service ps app_log --filter desired-state=running --format '{{.Name}} {{.Node}}' | sed -n "s/^app_log.$1 //p")
  on "$host" docker exec "$(on "$host" docker ps -qf "name=app_log.$1")" "${@:2}"
}
for slot in {1..5}; do in_slot "$slot" sh -c "echo slot$slot >/data/file"; done
in_task app_files sh -c 'echo current >/data/owner'
specs=$(swarm_specs)
swarm_has_all() {
  equal "$(for slot in {1..5}; do in_slot "$slot" cat /data/file; done | xargs)" "slot1 ${1:+$1 }slot2 slot3 slot4 slot5" &&
    equal "$(in_task app_files cat /data/owner) $(swarm node ls --format '{{.Availability}}' | sort -u)" 'current Active' &&
    equal "$(swarm_specs)" "$specs"
}
check "the takeover of one machine names the way" refuses 1 'warren takeover --swarm app -c FILE' w "$(swarm_node_of app_files)" takeover app
check "and so does a deploy of one service" refuses 1 'warren takeover --swarm app' owner compose -f app.yml -p app up -d files
check "a secret that no task has" refuses 1 'no running task has secret key' take
check "swarm-cronjob's job gets its schedule" grep -F 'x-warren: {schedule: "30 2 * * *"}' <<<"$last_output"
echo key | owner secret create key - >/dev/null
stack 'privileged: true' >"$STACKS/app.yml"
check "a key with more power" refuses_matching 1 "app.yml:2:.*Swarm ignores 'privileged'" take --accept-differences
MODE=b stack >"$STACKS/app.yml"
check "another variable" refuses 1 'differs from the files in: variable MODE' take
LOG=other stack >"$STACKS/app.yml"
check "another volume" refuses 1 '/data of Swarm'\''s app_log is log-' take --accept-differences
check "none has changed Swarm" swarm_has_all

echo "  -- failures"
stack 'healthcheck: {test: "true >/data/written; exit 1", interval: 1s, retries: 1}' >"$STACKS/app.yml"
check "a service that fails in Warren" refuses 1 "is undone; Swarm's services run as before" take
check "leaves each replica with its own data" swarm_has_all
check "and with what it wrote in Warren" says /data/written eval 'for slot in {1..5}; do in_slot $slot sh -c "echo /data/*"; done'
stack >"$STACKS/app.yml"
check "Ctrl-C after the stop" interrupt_at "Swarm's containers stopped" INT takeover --swarm app -c app.yml
check "is undone" grep "is undone; Swarm's services run as before" "$MACHINE/takeover.log"
check "with all data" swarm_has_all
check "a kill during the first copy" interrupt_at 'Copied: volume' KILL takeover --swarm app -c app.yml
check "is undone on request" says 'Returned to Swarm' owner takeover --undo app
check "with all data" swarm_has_all
check "a kill after the stop" interrupt_at "Swarm's containers stopped" KILL takeover --swarm app -c app.yml
check "is a condition" eventually 20 reports takeover-unfinished
check "a deploy does not send the owner to a node" refuses 1 'on the machine where it began' owner stack deploy -c app.yml app
check "is undone on request" says "Swarm's services run as before" owner takeover --undo app
check "with all data" swarm_has_all
stack 'healthcheck: {test: [CMD, absent], start_period: 1h}' >"$STACKS/app.yml"
check "a kill during the deploy" interrupt_at 'Service created' KILL takeover --swarm app -c app.yml
MODE=b stack >"$STACKS/app.yml"
check "a resume that is refused names the way back" refuses 1 "'warren takeover --undo --swarm app' goes back" take
check "which works" says "Swarm's services run as before" owner takeover --undo --swarm app
check "with all data" swarm_has_all
stack >"$STACKS/app.yml"

echo "  -- both sides run"
require "a takeover" take
check "the service has the path of its own node" says current owner service exec app_files -- cat /data/owner
task=$(owner service ps app_log -o json | jq -r '.[] | select(.slot == 1) | .id')
check "and each replica its volume" says slot1 owner service exec --task "$task" app_log -- sh -c 'cat /data/file; echo new >>/data/file'
swarm_deploy app
eventually 60 swarm_runs app_log 5
check "a deploy to Swarm is a condition" eventually 30 reports docker-copy-running
check "the undo asks whose data to keep" refuses 1 'both sides may have new data' owner takeover --undo --swarm app
check "an undo that is killed" interrupt_at "Warren's containers stopped" KILL takeover --undo --swarm app --keep warren
check "ends when it is run again" says 'Returned to Swarm' owner takeover --undo --swarm app
check "with Warren's data" swarm_has_all new

echo "  -- after its takeover"
require "a takeover" take
check "an ordinary deploy follows" owner stack deploy -c app.yml app
check "and keeps the data" says current owner service exec app_files -- cat /data/owner
require "the stack is deleted with its volumes" owner stack delete app --volumes
check "a deploy starts it anew" owner stack deploy -c app.yml app
