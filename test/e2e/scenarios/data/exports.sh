# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# suite: test-all
# The lease of `volume export --stop`, in real time: a slow client keeps it, and one that is cut off loses it.
use fleet probes
fleet_up h1 h2
API=h1
require "a cluster begins" starts h1 cluster init --node-id h1
load_image h1 >/dev/null
api context export "$MACHINE/admin" >/dev/null
laptop=(env "XDG_CONFIG_HOME=$MACHINE/config" "$WARREN")
on h2 "${laptop[@]}" context import admin "$MACHINE/admin" >/dev/null
for name in slow cut; do
  check "$name has a volume" service $name --mount "$name:/data"
  api service exec $name -- sh -c 'busybox head -c 60000000 /dev/urandom >/data/rows' </dev/null
done

# trickle SECONDS: reads 32 kB a second for so long, then the rest at once, and prints the number of bytes.
trickle() {
  for _ in $(seq "$1"); do head -c 32000 && sleep 1; done | cat - /dev/fd/3 | wc -c
} 3<&0
operation_is() {
  equal "$(api operation list -o json | jq -r ".[] | select(.subject == \"$1\").$2")" "$3"
}

{ api volume export slow - --stop && touch "$log/slow.done"; } 2>"$log/slow.err" | trickle 80 >"$log/slow.size" &
slow=$!
on h2 "${laptop[@]}" volume export cut - --stop --context admin 2>/dev/null | trickle 30 >/dev/null &
check "a laptop's export stops its service" eventually 30 operation_is cut step OPERATION_STEP_COPYING
fleet_cut h2
check "when the laptop is cut off, the service starts again" eventually 120 runs_on cut h1
check "and the export has failed" eventually 10 operation_is cut state OPERATION_STATE_FAILED
wait $slow
check "the slow export has succeeded" test -e "$log/slow.done"
check "with the whole archive" test "$(cat "$log/slow.size")" -gt 60000000
check "and its service starts again" eventually 30 runs_on slow h1
