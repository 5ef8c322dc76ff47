#!/usr/bin/env bash
# instructions.sh WARREN: the instructions of one command, and those that the daemon spends on its write. Unlike times,
# they do not depend on the machine's load. Needs root and valgrind.
set -euo pipefail
E2E=$(cd "$(dirname "$0")/../test/e2e" && pwd)
WARREN=$(readlink -f "$1")
MACHINE=$(mktemp -d /tmp/warren-bench.XXXXXX)
export E2E WARREN MACHINE
for library in machine lib; do
  # shellcheck source=/dev/null
  source "$E2E/$library.sh"
done
trap 'machine_power_off; machine_remove_cgroups; rm -rf "$MACHINE"' EXIT

counted=(valgrind -q --fair-sched=yes --tool=callgrind "--callgrind-out-file=$MACHINE/counts")
total() { awk '$1 == "totals:" { print $2 }' "$MACHINE/counts"; }
show() { awk -v what="$1" -v count="$2" 'BEGIN { printf "%-45s %.1f million instructions\n", what, count / 1e6 }'; }
create=(service create --image web:demo --replicas 0 --detach)

# serve WRITES: counts a daemon's whole life, on an empty disk.
serve() {
  local daemon
  in_machine find /var/lib/warren -mindepth 1 -delete
  in_machine "${counted[@]}" "$WARREN" cluster init --manager-only >"$MACHINE/out" 2>"$MACHINE/warren.log" &
  daemon=$!
  eventually 120 grep -q initialized "$MACHINE/out"
  seq -f s%g "$1" | in_machine xargs -n 1 "$WARREN" "${create[@]}" >/dev/null
  in_machine pkill -TERM callgrind
  wait $daemon
}

machine_boot
serve 20
few=$(total)
serve 120
show "one write, in the daemon" $((($(total) - few) / 100))

in_machine find /var/lib/warren -mindepth 1 -delete
start_warren
for command in "${create[*]} web" "service list" "service create --help" --version; do
  # shellcheck disable=SC2086 # words of a command
  in_machine "${counted[@]}" "$WARREN" $command >/dev/null
  show "warren ${command%% --image*}" "$(total)"
done
