#!/usr/bin/env bash
# instructions.sh [--record] WARREN: the instructions of commands, of a write and of an idle minute, each beside its
# record in instructions.txt. Unlike times, they do not depend on the machine's load. A rise of 10 % is marked.
# --record replaces the records. Needs root and valgrind.
set -euo pipefail
records=$(cd "$(dirname "$0")" && pwd)/instructions.txt
is_recording=''
if [ "${1:-}" = --record ]; then is_recording=yes && shift; fi
E2E=$(cd "$(dirname "$0")/../test/e2e" && pwd)
WARREN=$(readlink -f "${1:?usage: instructions.sh [--record] WARREN}")
MACHINE=$(mktemp -d /tmp/warren-bench.XXXXXX)
export E2E WARREN MACHINE API=h1
# shellcheck source=test/e2e/lib/use.sh
source "$E2E/lib/use.sh"
override program_on
use fleet probes
trap 'fleet_down; rm -rf "$MACHINE"' EXIT

counted=(valgrind -q --fair-sched=yes --tool=callgrind "--callgrind-out-file=$MACHINE/counts")
create=(service create --image web:demo --replicas 0 --detach)

# report NAME FILE [DIVISOR]: the total of a callgrind file, in millions.
report() {
  local millions
  millions=$(awk -v divisor="${3:-1}" '$1 == "totals:" { printf "%.1f", $2 / divisor / 1e6 }' "$2")
  [ -n "$millions" ] || { echo "error: callgrind counted nothing for '$1'" >&2 && return 1; }
  printf '%s\t%s\n' "$millions" "$1" >>"$MACHINE/records"
  awk -F '\t' -v name="$1" -v now="$millions" '
    $2 == name { record = $1 }
    END {
      printf "%-45s %8.1f million instructions, ", name, now
      if (!record) print "no record"
      else printf "record %8.1f, %+4.0f %%%s\n", record, 100 * (now / record - 1), (now >= 1.1 * record ? "  RISE" : "")
    }' "$records"
}

# count_command NAME ARGUMENT...
count_command() {
  on h1 "${counted[@]}" "$WARREN" "${@:2}" >/dev/null
  report "$1" "$MACHINE/counts"
}

# count_in_daemon NAME DIVISOR COMMAND...: what the daemon of h1 executes while the command runs.
count_in_daemon() {
  local pid
  pid=$(on h1 pgrep -o callgrind)
  on h1 vgdb --pid="$pid" zero >/dev/null 2>&1
  "${@:3}"
  on h1 vgdb --pid="$pid" dump >/dev/null 2>&1
  equal "$(leader_id h1)" h1 || { echo "error: h1 lost its leadership; repeat this on a quieter machine" >&2 && exit 1; }
  report "$1" "$MACHINE"/counts.[0-9]* "$2"
  rm "$MACHINE"/counts.[0-9]*
}
create_services() { seq -f s%g "$1" "$2" | on h1 xargs -n 1 "$WARREN" "${create[@]}" >/dev/null; }

# shellcheck disable=SC2317 # launches calls it
program_on() { if [ "$1" = h1 ]; then echo "${counted[*]} $WARREN"; else echo "$WARREN"; fi; }
fleet_up h1 h2
# Under valgrind a leader is too slow for the timeouts of the profile lan.
starts h1 cluster init --node-id h1 --manager-only --raft-profile wan

count_command "warren --version" --version
count_command "warren service create" "${create[@]}" web
count_command "warren service list" service list
create_services 1 20
count_in_daemon "a write, in the daemon" 100 create_services 21 120
count_command "service list -o json, 121 services" service list -o json
count_command "service list -o yaml, 121 services" service list -o yaml
{
  echo services:
  for number in $(seq 500); do
    echo "  s$number: {image: web, environment: {A: b}, labels: [a=b], ports: ['$((10000 + number)):80']}"
  done
} >"$MACHINE/compose.yaml"
count_command "stack config, 500 services" stack config -c "$MACHINE/compose.yaml" large

starts h2 manager join --leader h1:8080 --node-id h2 --raft-profile wan --token "$(api cluster join-token manager -q)"
eventually 60 voters_are h1 2
sleep 20
count_in_daemon "an idle minute of a leader of two managers" 1 sleep 60

[ -z "$is_recording" ] || cp "$MACHINE/records" "$records"
