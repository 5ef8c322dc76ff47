#!/usr/bin/env bash
# rest.sh WARREN: what a cluster at rest costs. Three managers and a worker, on hosts made of namespaces, run 20
# services without and then with health checks. Prints each daemon's CPU, and each host's traffic in both directions
# by port, Ethernet headers left out.
# IDLE (60) is the length of each measurement in seconds, PROFILE (lan) the managers' --raft-profile.
# With HISTORY=1 it instead prints what recording the usage of 20 services costs: two servers run side by side, one with
# --no-usage-history. IDLE is then 900, which covers three lines of the record.
# With MINUTES it instead makes and deletes many services, and then prints the daemons' memory for so long.
set -euo pipefail
E2E=$(cd "$(dirname "$0")/../test/e2e" && pwd)
WARREN=$(readlink -f "$1") IDLE=${IDLE:-$((${HISTORY:-0} ? 900 : 60))} PROFILE=${PROFILE:-lan} API=h1
MACHINE=$(mktemp -d /tmp/warren-bench.XXXXXX)
export E2E WARREN MACHINE API
# shellcheck source=test/e2e/lib/use.sh
source "$E2E/lib/use.sh"
use fleet probes
trap 'fleet_down; rm -rf "$MACHINE"' EXIT
hosts=(h1 h2 h3 h4)

deploy() {
  local number
  for number in $(seq 20); do
    printf -- '---\nname: s%s\nimage: web:demo\nstop-timeout: 0s\n%s\n' "$number" "${1:-}"
  done >"$MACHINE/services.yaml"
  api apply -f "$MACHINE/services.yaml" >/dev/null 2>&1
}

count_traffic() {
  local hook rules=''
  for hook in prerouting:iifname postrouting:oifname; do
    rules+="chain ${hook%:*}-count { type filter hook ${hook%:*} priority 0; ${hook#*:} eth0 jump count; };"
  done
  on "$1" nft -f - <<END
table inet bench
delete table inet bench
table inet bench {
  counter raft {}
  counter session {}
  counter other {}
  chain count {
    tcp sport { 7946, 24782 } counter name raft return
    tcp dport { 7946, 24782 } counter name raft return
    tcp sport { 8080, 24781 } counter name session return
    tcp dport { 8080, 24781 } counter name session return
    counter name other
  }
  $rules
}
END
}

# In nanoseconds; see https://docs.kernel.org/scheduler/sched-stats.html
cpu_time() { on "$1" sh -c "cat /proc/$(daemons "$1")/task/*/schedstat" | awk '{ n += $1 } END { printf "%.0f", n }'; }

measure() {
  local host role leader traffic
  declare -A before
  # Until the mesh counts its paths as quiet.
  sleep 160
  leader=$(api cluster info | awk '/Leader ID:/ { print $3 }')
  for host in "${hosts[@]}"; do
    count_traffic "$host"
    before[$host]=$(cpu_time "$host")
  done
  sleep "$IDLE"
  echo "$PROFILE, $1:"
  for host in "${hosts[@]}"; do
    case $host in "$leader") role=leader ;; h4) role=worker ;; *) role=manager ;; esac
    traffic=$(on "$host" nft -j list counters table inet bench | jq -r --argjson seconds "$IDLE" '
      [.nftables[].counter // empty | .gb = .bytes / $seconds * 86400 * 30 / 1e9]
      | "\(map(.gb) | add * 100 | round / 100) GB a month (\(map("\(.name) \(.gb * 100 | round / 100)") | join(", ")))"')
    awk -v role="$role" -v time=$(($(cpu_time "$host") - before[$host])) -v seconds="$IDLE" -v traffic="$traffic" \
      'BEGIN { printf "  %-8s %5.2f %% of a core, %s\n", role, time / seconds / 1e7, traffic }'
  done
}

watch_memory() {
  local minute host
  seq 250 | awk '{ print "---\nname: churn" $1 "\nimage: web:demo\nreplicas: 0" }' >"$MACHINE/churn.yaml"
  for _ in $(seq 8); do
    api apply -f "$MACHINE/churn.yaml" >/dev/null 2>&1
    seq -f churn%g 250 | on h1 xargs "$WARREN" service delete >/dev/null 2>&1
  done
  for minute in $(seq 0 5 "$MINUTES"); do
    [ "$minute" = 0 ] || sleep 300
    printf '%4d minutes, own + program MiB:' "$minute"
    for host in "${hosts[@]}"; do
      on "$host" cat "/proc/$(daemons "$host")/status" |
        awk '/^RssAnon/ { printf "  %.1f", $2 / 1024 } /^RssFile/ { printf " + %.1f", $2 / 1024 }'
    done
    echo
  done
}

# The bytes of the pages that the daemon has dirtied; see proc_pid_io(5).
written() { on "$1" sed -n 's/^write_bytes: //p' "/proc/$(daemons "$1")/io"; }

measure_history() {
  local cpu bytes
  fleet_up h1 h2
  starts h1 cluster init --node-id h1
  starts h2 cluster init --node-id h2 --no-usage-history
  for API in h1 h2; do
    load_image $API >/dev/null
    deploy
  done
  # The daemons finish what follows a deploy.
  sleep 60
  cpu=$(($(cpu_time h1) - $(cpu_time h2)))
  bytes=$(($(written h1) - $(written h2)))
  sleep "$IDLE"
  cpu=$(($(cpu_time h1) - $(cpu_time h2) - cpu))
  bytes=$(($(written h1) - $(written h2) - bytes))
  awk -v cpu="$cpu" -v bytes="$bytes" -v seconds="$IDLE" 'BEGIN {
    printf "the history of 20 services: %.3f %% of a core, %.1f MB of writes a day\n",
      cpu / seconds / 1e7, bytes / seconds * 86400 / 1e6 }'
}

"$E2E/../../scripts/web-image.sh" "$MACHINE/web.tar"
if [ -n "${HISTORY:-}" ]; then
  measure_history
  exit
fi
fleet_up "${hosts[@]}"
starts h1 cluster init --node-id h1 --raft-profile "$PROFILE"
for host in h2 h3; do
  starts $host manager join --leader h1:8080 --node-id $host --raft-profile "$PROFILE" \
    --token "$(api cluster join-token manager -q)"
done
starts h4 worker start --manager h1:8080 --node-id h4 --token "$(api cluster join-token worker -q)"
load_image "${hosts[@]}" >/dev/null
deploy
if [ -n "${MINUTES:-}" ]; then
  watch_memory
  exit
fi
measure "20 services"
deploy 'readiness: http://:80/'
measure "20 services with an HTTP check"
