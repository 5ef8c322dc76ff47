#!/usr/bin/env bash
# volumes.sh WARREN: "volume move" of 1 GiB between two workers, beside "tar | tar" over a socket between the same machines.
# Both end with the data on the disk. Needs root.
set -euo pipefail
E2E=$(cd "$(dirname "$0")/../test/e2e" && pwd)
WARREN=$(readlink -f "$1")
MACHINE=$(mktemp -d /tmp/warren-bench.XXXXXX)
export E2E WARREN MACHINE API=h1
# shellcheck source=test/e2e/lib/use.sh
source "$E2E/lib/use.sh"
use fleet probes
trap 'fleet_down; rm -rf "$MACHINE"' EXIT

fleet_up h1 h2 h3
starts h1 cluster init --node-id h1 --manager-only
for host in h2 h3; do starts $host worker start --manager h1:8080 --node-id $host --token "$(api cluster join-token worker -q)"; done
tar -c --files-from /dev/null | api volume import data - --node h2 >/dev/null 2>&1
data() { echo "/var/lib/warren/volumes/$(volume data .dataId)/data"; }
on h2 sh -c "head -c 1G /dev/urandom | split -b 16M - $(data)/part && sync"

for pair in h2:h3 h3:h2 h2:h3; do
  from=${pair%:*} to=${pair#*:} source=$(data)
  on "$to" mkdir /var/lib/warren/plain
  on "$to" busybox nc -l -p 9000 -e tar -x -C /var/lib/warren/plain &
  sleep 1
  began=$(now_ms)
  on "$from" bash -c "tar -c -C $source . >/dev/tcp/$to/9000"
  wait
  on "$to" sync -f /var/lib/warren/plain
  plain=$(($(now_ms) - began))
  on "$to" sh -c 'rm -r /var/lib/warren/plain && sync'
  began=$(now_ms)
  api volume move data --to "$to" >/dev/null 2>&1
  awk -v ours=$(($(now_ms) - began)) -v plain=$plain 'BEGIN { printf "move %d ms, tar %d ms, × %.1f\n", ours, plain, ours / plain }'
done
for host in h1 h2 h3; do echo "$host: $(on $host grep VmHWM "/proc/$(daemons $host)/status")"; done
