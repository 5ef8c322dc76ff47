# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# What happened last night: a real journald, logs and statistics for the Docker CLI, and events after a power cut.
use fleet probes
fleet_up h1
API=h1
# It keeps its files in the machine's /run, and does not read the kernel's log.
on h1 sh -ec 'mount -t tmpfs tmpfs /var/log
  mkdir -p /run/systemd/journald.conf.d
  printf "%s\n" [Journal] Storage=volatile ReadKMsg=no Audit=no RateLimitBurst=0 >/run/systemd/journald.conf.d/test.conf
  echo 0123456789abcdef0123456789abcdef >/run/machine-id && mount --bind /run/machine-id /etc/machine-id'
on h1 setsid /lib/systemd/systemd-journald </dev/null >"$log/journald.out" 2>&1 &
disown
check "journald runs" eventually 10 on h1 test -S /run/systemd/journal/socket
require "a cluster begins" starts h1 cluster init --node-id h1 --log-driver journald
load_image h1 >/dev/null

cat >"$MACHINE/compose.yaml" <<'YAML'
name: shop
x-common: &common
  image: web:demo
  stop_grace_period: 0s
  command: [sh, -c, 'echo hello; echo oops >&2; exec sleep 600']
services:
  web: *common
  tagged: {<<: *common, logging: {driver: journald, options: {tag: "app/{{.Name}}"}}}
  private: {<<: *common, logging: {driver: json-file}}
  proxy: {<<: *common, volumes: ["/var/run/docker.sock:/var/run/docker.sock"]}
  rotating:
    <<: *common
    logging: {driver: local, options: {max-size: 1m, max-file: "3"}}
  shipper: {<<: *common, volumes: ["/var/run/docker.sock:/var/run/docker.sock"], x-warren: {docker_logs: true}}
YAML
check "the stack runs" api compose -f "$MACHINE/compose.yaml" up -d

echo "  -- the journal"
# entries FILTER MATCH...: a jq filter for each matching entry.
entries() { on h1 journalctl -q -o json "${@:2}" | jq -r "$1" | sort | xargs; }
has_entries() { equal "$(entries "${@:2}")" "$1"; }
check "has the node's default, with fields" eventually 10 has_entries "hello 6 1 oops 3 1" \
  '"\(.MESSAGE) \(.PRIORITY) \(.WARREN_SLOT)"' WARREN_STACK=shop WARREN_SERVICE=shop_web
check "and a tag" has_entries "hello oops" .MESSAGE -t app/shop_tagged.1
check "but not a service with another driver" has_entries "" .MESSAGE WARREN_SERVICE=shop_private
on h1 pkill -STOP -x systemd-journal
check "a container does not wait for a journald that hangs" api service create flood --image web:demo \
  --stop-timeout 0s -- sh -c 'busybox yes $(printf %01000d 0) | busybox head -n 9000; echo finished; exec sleep 600'
check "and its own log is whole" eventually 20 says finished api service logs flood --tail 1
on h1 pkill -CONT -x systemd-journal
check "the journal says what it lacks" eventually 30 says 'lines are missing' entries .MESSAGE -t flood -p warning

echo "  -- the log driver"
task_of() { running "shop_$1" '.[0].id'; }
# A release build needs a quarter of this. A debug build links Swift's libraries dynamically, which adds to each process.
drivers_are_small() {
  on h1 sh -c 'for pid in $(pgrep -f "[w]arren-log-driver"); do grep RssAnon "/proc/$pid/status"; done' |
    awk '{ print } $2 > 1024 { large++ } END { exit large || NR != 7 }'
}
check "uses less than 1 MiB of its own, also after a burst" eventually 10 drivers_are_small
pid=$(running shop_rotating '.[0].status.pid')
files=$FLEET/$FABRIC-h1/disk/warren/logs/$(task_of rotating)
on h1 sh -c 'kill -KILL $(pgrep -f "[w]arren-log-driver.*/$0")' "${files##*/}"
check "may be killed without breaking the container's output" on h1 sh -c "echo survived >/proc/$pid/fd/1"
check "and its successor has that line" eventually 10 grep -q ' F survived$' "$files/container.log"
ends KILL h1
on h1 sh -c "seq 200000 >/proc/$pid/fd/1"
check "writes while the daemon is away" eventually 10 grep -q ' stdout F 200000$' "$files/container.log"
check "and rotates its files" equal "$(cd "$files" && echo *)" "container.log container.log.1 container.log.2"
starts h1 start
check "without losing a line" cmp <(seq 180001 200000) <(api task logs "$(task_of rotating)" --tail 20000)

echo "  -- the Docker API"
docker_cli=$(program docker)
# docker_in SERVICE ARGUMENTS...: through that container's own mount of the socket.
docker_in() {
  on h1 "$docker_cli" -H "unix:///proc/$(running "shop_$1" '.[0].status.pid')/root/var/run/docker.sock" "${@:2}"
}
web=$(task_of web)
check "serves a container's output" equal "$(docker_in shipper logs "${web:0:12}" 2>/dev/null)" hello
check "and its errors apart" equal "$(docker_in shipper logs "$web" 2>&1 >/dev/null)" oops
check "with times" grep -E '^[0-9T:-]{19}\.[0-9]{9}Z hello$' <(docker_in shipper logs -t --since 1h "$web")
check "and an end" equal "$(docker_in shipper logs --until 1h "$web" 2>&1)" ""
check "serves statistics" grep -E '^shop-web-1 [0-9.]+% [1-9][0-9.]*[KM]iB / .* 1$' \
  <(docker_in shipper stats --no-stream --format '{{.Name}} {{.CPUPerc}} {{.MemUsage}} {{.PIDs}}')
check "lists as Docker does" grep -E '^[0-9a-f]{12} Up [0-9A-Z].* (second|minute)s?$' \
  <(docker_in shipper ps -f name=shop-web-1 --format '{{.ID}} {{.Status}}')
check "refuses both without the key" refuses 1 docker_logs docker_in proxy logs "$web"
docker_in shipper logs -f "$web" >"$log/followed" 2>&1 &
follower=$!
eventually 10 grep -q hello "$log/followed"
api service exec shop_web -- sh -c 'echo later >/proc/1/fd/1' </dev/null
api compose -f "$MACHINE/compose.yaml" stop web >/dev/null 2>&1
check "a followed log ends with its container" wait $follower
check "which has an exit code" equal "$(docker_in shipper inspect "$web" | jq '.[0].State.ExitCode')" 137
check "and the log what came later" grep -x later "$log/followed"
ends KILL h1
starts h1 start
check "the socket outlives the daemon" says hello docker_in shipper logs "$(task_of tagged)"

echo "  -- after the stack is gone"
api compose -f "$MACHINE/compose.yaml" down >/dev/null 2>&1
check "the journal has its lines" has_entries "hello later oops" .MESSAGE WARREN_SERVICE=shop_web
fleet_power_off h1
# What was not on the disk at the power cut.
truncate -s -1000 "$FLEET/$FABRIC-h1/disk/warren/events/container.log"
fleet_boot h1
# With cgroup v2 a test machine cannot lose a controller.
cgroup_is_v2 || on h1 umount /sys/fs/cgroup/memory
check "the machine boots" starts h1 start
actions() { api events --since 12h -o json | jq -r "select(.name == \"$1\") | .action" | xargs; }
check "its events are kept, each once" equal "$(actions shop_tagged)" "created deleting removed"
check "also those of its tasks" says running actions shop_web.1
check "and the last one" says 'stack shop removed' api events --since 12h --kind stack
check "a later time leaves them out" equal "$(api events --since 0s --kind stack)" ""
check "a node without journald says so" eventually 30 says 'had no journald' api service ps flood
check "and so does status" eventually 10 refuses 1 journal-missing api status -o json
check "and a deploy" says 'had no journald' \
  api service create late --image web:demo --stop-timeout 0s --memory 64M -- sleep 600
if ! cgroup_is_v2; then
  check "a service runs without a limit that the kernel lacks, and status has the cure" status_holds \
    'any(.conditions[]; .kind == "limit-not-enforced" and (.nextStep | contains("cgroup_enable=memory")))'
fi
