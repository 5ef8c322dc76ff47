# shellcheck shell=bash disable=SC2154
# Holds a daemon back in the middle of a restart, as a very busy machine would.
use fleet probes

# hold_role_change HOST: a daemon that changes its role executes its own path again. A script at that path waits.
hold_role_change() {
  on "$1" bash -es "$WARREN" <<'END'
rm -f /run/restart-held
touch /run/warren.real /run/hold-restart
mount --bind "$1" /run/warren.real
install /dev/stdin /run/warren.held <<SCRIPT
#!/bin/sh
[ "\$1" = start ] || exec /run/warren.real "\$@"
touch /run/restart-held
while [ -e /run/hold-restart ]; do sleep 0.2; done
exec "$1" "\$@"
SCRIPT
mount --bind /run/warren.held "$1"
END
}
release_role_change() { on "$1" umount --lazy "$WARREN" /run/warren.real && release_restart "$1"; }

# hold_unit_restart HOST: the same for the stand-in of systemctl.
hold_unit_restart() { on "$1" sh -c 'rm -f /run/restart-held; touch /run/hold-restart'; }
release_restart() { on "$1" rm /run/hold-restart; }

is_held() { on "$1" test -e /run/restart-held; }

# node_holds NODE FILTER
node_holds() { api node inspect "$1" -o json | jq -c '{state, restartDeadline}' | tee /dev/stderr | jq -e "$2"; }
is_ready() { node_holds "$1" '.state == "NODE_STATE_READY"'; }
restart_is_over() { node_holds "$1" '.state == "NODE_STATE_READY" and .restartDeadline == null'; }

# is_awaited HOST SECONDS: its restart is being held, and its node is still ready after so long.
is_awaited() { eventually 120 is_held "$1" && sleep "$2" && is_ready "$1"; }
