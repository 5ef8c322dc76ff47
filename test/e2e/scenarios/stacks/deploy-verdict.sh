# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# What a stack's deploy reports, and what a task keeps through a mistyped tag, a crash and a reboot.
use fleet probes
fleet_up h1
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1
load_image h1 >/dev/null

# deploy STACK KEYS [OPTION...]: a stack with one service, `app`. IMAGE replaces its image.
deploy() {
  printf 'services:\n  app: {image: "%s", pull_policy: never, stop_grace_period: 0s, %s}\nvolumes: {data: }\n' \
    "${IMAGE:-web:demo}" "$2" >"$MACHINE/$1.yaml"
  on h1 timeout 120 "$WARREN" stack deploy -c "$MACHINE/$1.yaml" "$1" "${@:3}"
}
layers() { equal "$(c h1 snapshots list | grep -c Active)" "$1"; }
# meanwhile NAME COMMAND..., then finished NAME: these deploys mostly wait.
declare -A pids
meanwhile() {
  "${@:2}" >"$log/$1.result" 2>&1 &
  pids[$1]=$!
}
finished() { wait "${pids[$1]}" || { cat "$log/$1.result" && false; }; }

db='ports: ["8000:80"], volumes: ["data:/data", "/var/run/docker.sock:/var/run/docker.sock"],
    post_start: [{command: [sh, -c, "echo hook >>/hooks"]}]'
meanwhile loop refuses 1 'loop_app.1 | no password' deploy loop 'command: sh -c "echo no password; sleep 1; exit 1"'
IMAGE=web:none meanwhile image refuses 1 'cannot start' deploy image 'restart: always'
meanwhile check refuses 1 'cannot run' deploy check 'healthcheck: {test: "curl x || exit 1", interval: 1s, retries: 1}'
check "a database deploys" deploy db "$db"
changes_life_cycle() {
  deploy db "$db, deploy: {labels: [a=b]}" --dry-run -o json |
    jq -e 'any(.findings[]; .kind == "FINDING_KIND_LIFE_CYCLE_CHANGED")'
}
check "the plan says that a label changes its life cycle" changes_life_cycle
on h1 busybox httpd -p 8001 -h "$log"
check "a port that a program of the host has fails a deploy" refuses 1 8001 deploy port 'ports: ["8001:80"]'
nowhere='deploy: {placement: {constraints: [node.labels.zone==a]}}'
meanwhile patient refuses 6 'zone' deploy patient "$nowhere" --timeout 8s
check "so does a task that fits no node" refuses 1 'fits no node' deploy nowhere "$nowhere"
check "unless --timeout waits for one" finished patient
check "a crash loop fails with its last lines" finished loop
check "a missing image fails" finished image
check "a check without its program fails" finished check
for stack in loop image check port patient nowhere; do api stack delete $stack >/dev/null 2>&1 || true; done

echo "  -- refused requests"
# The image has no client for unix sockets, so the host's curl joins the container's cgroup.
on h1 sh -c 'for file in $(find /sys/fs/cgroup -path "*/$0/cgroup.procs"); do echo $$ >"$file"; done
  exec curl -sS -X POST --unix-socket "/proc/$1/root/var/run/docker.sock" http://docker/v1.44/images/create' \
  "$(running db_app '.[0].status.containerId')" "$(running db_app '.[0].status.pid')" >/dev/null
check "the task names it" eventually 10 says 'refused POST /images/create' api service ps db_app
check "and a condition" eventually 10 refuses 1 docker-write-refused api status -o json
check "and so does an event" says 'refused POST /images/create' api events -o json

echo "  -- the container's files"
run db_app 'echo kept >/own'
on h1 kill -9 "$(running db_app '.[0].status.pid')"
restarted() { equal "$(running db_app '.[0].status.attempt')" "$1" && prints_words db_app 'cat /own /hooks' 'kept hook'; }
check "survive a crash" eventually 30 restarted 1
fleet_power_off h1
fleet_boot h1
starts h1 start
check "and a reboot" eventually 60 restarted 2

echo "  -- a mistyped tag"
IMAGE=web:next check "fails the deploy" refuses 1 'keeps running without the new image' deploy db "$db"
check "and the container runs on" restarted 2
"$E2E/../../scripts/web-image.sh" "$MACHINE/next.tar" web:next
api image load "$MACHINE/next.tar" >/dev/null
IMAGE=web:next check "with the image the same deploy succeeds" deploy db "$db"
check "the new task starts from the image" prints_words db_app 'cat /own 2>/dev/null; cat /hooks' hook
check "and the old files are removed" eventually 10 layers 1
"$E2E/../../scripts/web-image.sh" "$MACHINE/next.tar" web:next '{"Test":["NONE"]}'
api image load "$MACHINE/next.tar" >/dev/null
IMAGE=web:next check "another image under the same tag is rolled out" says 'Service updated' deploy db "$db"
check "the stack is deleted" api stack delete db
check "with the last files" eventually 10 layers 0

echo "  -- a network's host address"
# joins_network STACK NETWORK-KEYS
joins_network() {
  echo "services: {app: {image: 'web:demo', ports: ['80'], scale: 0}}
networks: {default: {name: private, $2}}" >"$MACHINE/$1.yaml"
  api stack deploy -c "$MACHINE/$1.yaml" "$1" &&
    equal "$(api service inspect "$1_app" -o json | jq -r '.spec.task.ports[0].hostIp')" 127.0.0.1
}
check "holds in its own stack" joins_network owner 'driver_opts: {com.docker.network.bridge.host_binding_ipv4: 127.0.0.1}'
check "and in one that joins it" joins_network guest 'external: true'
echo "services: {app: {image: 'web:demo', ports: ['80'], scale: 0, networks: {back: , private: {gw_priority: 1}}}}
networks: {back: , private: {external: true}}" >"$MACHINE/preferring.yaml"
check "a stack prefers it to a network of its own" api stack deploy -c "$MACHINE/preferring.yaml" preferring
check "and gets its address" \
  equal "$(api service inspect preferring_app -o json | jq -r '.spec.task.ports[0].hostIp')" 127.0.0.1
