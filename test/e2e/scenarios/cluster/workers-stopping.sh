# shellcheck shell=bash disable=SC2154
# suite: test-all
# After workers: a drain that cannot finish is ended by a signal, an activation, a promotion and a removal.
# shellcheck source=/dev/null
source "$E2E/scenarios/cluster/workers.sh"

echo "  -- a drain that cannot finish"
check "a service that can run nowhere else" w h1 service create pinned --image web:demo --constraint node.id==w3 --stop-timeout 1s --timeout 60s
kept=$(runs h3)
signals TERM h3
check "its daemon waits for that in vain" eventually 10 availability DRAIN
signals TERM h3
check "until it is asked again" eventually 10 is_off h3
check "the node is taken for down" eventually 30 node_state_is h1 w3 down
check "its daemon returns" works h3 start
serves() { availability ACTIVE && equal "$(w h1 service list | awk '$1 == "pinned" { print $2 }')" 1/1; }
check "and the node serves" eventually 20 serves
check "with the container that ran all the while" equal "$(runs h3)" "$kept"
{ eventually 30 availability DRAIN; w h1 node activate w3; } >/dev/null 2>&1 &
ended() { exits_with 1 w h1 node drain w3 --force --timeout 60s 2>"$log/ended" && grep -q 'it was activated' "$log/ended"; }
check "a drain that somebody else ends is not waited for" ended
wait $!
# Ctrl-C again and again, so that one arrives while the drain is undone.
interrupted() {
  # shellcheck disable=SC2016 # expanded by the inner shell
  local script='"$0" leave & sleep 3; while kill -INT $! 2>/dev/null; do sleep 0.005; done; wait $!'
  ! on h3 timeout 60 bash -c "$script" "$WARREN" 2>"$log/left" && grep -q 'node w3 stays' "$log/left"
}
check "it does not leave when that is interrupted" interrupted
check "and takes tasks as before" availability ACTIVE
signals TERM h3
check "while it drains for its end" eventually 10 availability DRAIN
check "the node is promoted" w h1 node promote w3 --detach
check "which ends its daemon, too, and no other follows" eventually 20 is_off h3
check "until it is started" works h3 start
check "as a manager, which takes tasks" eventually 20 serves
signals TERM h3
check "while it drains again" eventually 10 availability DRAIN
check "the node is removed" w h1 node remove w3 --force
check "which ends its daemon at once" eventually 20 is_off h3
check "in one line" grep -q "Node w3 was removed from cluster" "$log/h3.out"

w h1 service delete pinned --timeout 60s >/dev/null 2>&1 || true
check "nothing is left" empty
