#!/usr/bin/env bash
# network.sh WARREN: the cluster network on two machines made of namespaces, each figure beside a reference from the
# same run. Needs root and "dependencies.sh bench".
set -euo pipefail
E2E=$(cd "$(dirname "$0")/../test/e2e" && pwd)
WARREN=$(readlink -f "$1")
MACHINE=$(mktemp -d /tmp/warren-bench.XXXXXX)
export E2E WARREN MACHINE
# shellcheck source=test/e2e/lib/use.sh
source "$E2E/lib/use.sh"
override program_on
use fleet probes
# shellcheck source=/dev/null
source "$E2E/../../Benchmarks/compare.sh"
trap 'fleet_down; rm -rf "$MACHINE"' EXIT
"$E2E/../../scripts/web-image.sh" "$MACHINE/web.tar"
export API=h1

cluster_up() {
  fleet_up h1 h2
  starts h1 cluster init --node-id h1 --node-down 2m
  starts h2 worker start --manager h1:8080 --node-id h2 --token "$(api cluster join-token worker -q)"
  load_image h1 h2 >/dev/null
}

# The same implementation that Warren chose, between the two hosts.
wireguard_by_hand() {
  local n
  for n in 1 2; do (umask 077 && wg genkey >"$MACHINE/key$n"); done
  for n in 1 2; do
    on h$n sh -c 'ip link add hand type wireguard || wireguard-go hand' >/dev/null 2>&1
    on h$n wg set hand listen-port 51999 private-key "$MACHINE/key$n" peer "$(wg pubkey <"$MACHINE/key$((3 - n))")" \
      endpoint "10.250.0.1$((3 - n)):51999" allowed-ips 192.168.99.0/24
    on h$n sh -c "ip address add 192.168.99.$n/24 dev hand && ip link set hand up"
  done
}
megabits() { jq '.end.sum_received.bits_per_second / 1e6 | round'; }
mesh_throughput() { inside h1 client iperf3 -J -t 3 -c "$far" | megabits; }
hand_throughput() { on h1 iperf3 -J -t 3 -c 192.168.99.2 | megabits; }

# A connection for each request: only its first packet passes the virtual IP's rules.
requests() { inside h1 client ab -q -c 4 -n 3000 "http://$1/" | awk '/^Requests per second/ { print $4 }'; }
virtual_requests() { requests "$vip"; }
direct_requests() { requests "$near"; }

queries() { inside h1 client dnsperf -d "$MACHINE/queries" -l 3 "$@" | awk '/Queries per second/ { print $4 }'; }
warren_queries() { queries -s 127.0.0.11; }
dnsmasq_queries() { queries -s 127.0.0.1 -p 5353; }
unloaded_p99() {
  inside h1 client dnsperf -d "$MACHINE/queries" -s 127.0.0.11 -q 1 -Q 200 -l 5 -v | awk '$1 == ">" { print $NF * 1000 }' | sort -g |
    awk '{ values[NR] = $1 } END { print values[int(NR * 0.99)] }'
}

# add_services FROM TO
add_services() {
  local first
  for first in $(seq "$1" 100 "$2"); do
    seq "$first" $((first + 99)) | awk '{ print "---\nname: idle-" $1 "\nimage: web:demo\nreplicas: 0" }' | api apply --detach -f - >/dev/null
  done
  sleep 10
}
# Milliseconds from the kill of a task on h2 until h1's rules no longer lead to it. The kernel reports that.
backend_change() {
  local pid
  for _ in $(seq "$TRIALS"); do
    eventually 90 reaches h1 client far
    pid=$(running far '.[0].status.pid')
    # shellcheck disable=SC2016 # for the inner shell
    on h1 sh -c 'timeout 30 nft monitor elements | { grep -qm1 "delete element.*backends" && date +%s%N >"$0"; }' "$MACHINE/changed" &
    sleep 3
    on h2 sh -c "date +%s%N >$MACHINE/killed; kill -9 $pid"
    wait $!
    echo $((($(cat "$MACHINE/changed") - $(cat "$MACHINE/killed")) / 1000000))
  done | median
}

# total FILE KEY PATTERN: the sum of a field of /proc/PID/FILE over h2's processes that match.
total() {
  local pid
  for pid in $(on h2 pgrep -f "$3"); do on h2 cat "/proc/$pid/$1"; done |
    awk -v key="$2:" '$1 == key { sum += $2 } END { print sum + 0 }'
}
pss() { echo "$(($(total smaps_rollup Pss "$1") / 1024)) MiB"; }
written() { total io write_bytes 'warren[^ ]* (worker start|names$)'; }
# The memory of the daemon itself is measured by cluster.sh.
idle_worker() {
  local before
  sleep 15
  before=$(written)
  sleep 60
  echo "an idle worker wrote $(($(written) - before)) bytes in a minute"
  echo "PSS of its resolver: $(pss 'warren[^ ]* names$'), of wireguard-go: $(pss '^[^ ]*wireguard-go')"
}
# Each host has its own copy of the binary, so that they share no pages.
program_on() { echo "$MACHINE/$1/warren"; }

for host in h1 h2; do install -D "$WARREN" "$MACHINE/$host/warren"; done
cluster_up
service client --constraint node.id==h1 >/dev/null 2>&1
service far --constraint node.id==h2 --restart-delay 200ms >/dev/null 2>&1
idle_worker

service near --constraint node.id==h1 >/dev/null 2>&1
far=$(addresses far) near=$(addresses near) vip=$(virtual_ip near)
wireguard_by_hand
inside h2 far iperf3 --server --daemon
on h2 iperf3 --server --daemon
compare "TCP between nodes against WireGuard by hand, Mbit/s" mesh_throughput hand_throughput
compare "virtual IP against the task's address, requests/s" virtual_requests direct_requests

echo 'near A' >"$MACHINE/queries"
inside h1 client dnsmasq --conf-file=/dev/null --pid-file= --no-resolv --no-hosts --port=5353 "--host-record=near,$vip"
compare "DNS against dnsmasq, queries/s" warren_queries dnsmasq_queries
echo "DNS unloaded, p99: $(unloaded_p99) ms"

add_services 1 100
few=$(backend_change)
add_services 101 10000
report "a backend change with 10,000 services against 100, ms" "$(backend_change)" "$few"
