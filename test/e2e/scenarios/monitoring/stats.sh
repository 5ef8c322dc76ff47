# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# Resource usage: warren stats and a worker's /metrics, against the kernel's files. The dashboard's feed.
use fleet probes
fleet_up h1 h2
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1
require "h2 joins" starts h2 worker start --manager h1:8080 --node-id h2 --token "$(api cluster join-token worker -q)"
load_image h1 h2 >/dev/null
check "nothing runs yet" says 'No running tasks' api stats
cat >"$MACHINE/compose.yaml" <<'END'
services:
  busy:
    image: web:demo
    command: [sh, -c, "while :; do :; done"]
    stop_grace_period: 0s
    deploy: {resources: {limits: {cpus: "0.1", memory: 64M}}, placement: {constraints: [node.id==h2]}}
  web: {image: "web:demo", stop_grace_period: 0s, deploy: {mode: global}}
END
check "a stack" api stack deploy -c "$MACHINE/compose.yaml" shop

# shows FILTER ARGUMENTS...
shows() { api stats -o json "${@:2}" | tee /dev/stderr | jq -e "$1" >/dev/null; }
container=$(running shop_busy '.[0].status.containerId')
# kernel V2-FILE V1-FILE
kernel() { on h2 sh -c 'cat "/sys/fs/cgroup/warren/$0/$1" 2>/dev/null || cat "/sys/fs/cgroup/${2%%.*}/warren/$0/$2"' "$container" "$@"; }
check "a task's CPU is within its limit" eventually 20 shows '.[0] | .name == "shop_busy.1" and .cpuPercent > 2 and .cpuPercent < 13' shop_busy
memory_agrees() { shows ".[0] | .memoryBytes == \"$(kernel memory.current memory.usage_in_bytes)\" and .memoryLimitBytes == \"67108864\"" shop_busy; }
check "its memory is the kernel's figure" eventually 20 memory_agrees
check "and so are its processes" shows ".[0].processes == $(kernel pids.current pids.current)" shop_busy
inside h2 shop_busy curl -fsS -m 5 http://web/ >/dev/null
check "its traffic is counted" shows '.[0] | (.networkSentBytes | tonumber) > 100 and (.networkReceivedBytes | tonumber) > 100' shop_busy
check "a stack is shown by service" shows '[.[] | [.name, .stack, .tasks]] == [["shop_busy", "shop", 1], ["shop_web", "shop", 2]]' shop
check "nodes have their machine's memory" \
  shows "[.[] | [.name, .tasks]] == [[\"h1\", 1], [\"h2\", 2]] and .[0].memoryLimitBytes == \"$(awk '/^MemTotal/ { printf "%.0f", $2 * 1024 }' /proc/meminfo)\"" --by node
check "an unknown name is an error" refuses 3 'no service or stack nope' api stats nope
check "a worker's metrics have its tasks" grep -E '^warren_task_memory_limit_bytes\{service="shop_busy",slot="1",stack="shop",task="[a-z0-9]+"\} 67108864$' \
  <(on h2 curl -fsS 127.0.0.1:9090/metrics)

echo "  -- the dashboard"
api dashboard >"$log/url" 2>"$log/dashboard.log" &
disown
check "it prints its address" eventually 30 grep -q http "$log/url"
url=$(cat "$log/url")
check "it serves its page" says '<title>' on h1 curl -fsS -m 10 "$url"
on h1 curl -fsSN "${url}feeds/cluster" >"$log/feed" 2>&1 &
disown
check "its feed has the services" eventually 30 grep -q '^data: .*"shop_busy"' "$log/feed"
check "a service is created" service latecomer --replicas 0
check "and the feed follows" eventually 30 grep -q '^data: .*"latecomer"' "$log/feed"

ends KILL h2
check "a node that does not answer is named" says 'node h2 is left out' api stats
