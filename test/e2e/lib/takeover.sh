# shellcheck shell=bash
# For the scenarios that take a project over from a real Docker on the test machine.
use programs comparison-host
PROJECT=$MACHINE/shop
mkdir -p "$PROJECT" "$MACHINE/bin"

in_project() { on_host env -C "$PROJECT" "$@"; }
dock() { in_project docker "$@"; }
compose() { in_project "$WARREN" compose "$@"; }
# docker_is EXPECTED: of each container its name, whether it runs, and its restart policy.
docker_is() {
  # shellcheck disable=SC2046 # one word for each id
  equal "$(dock inspect -f '{{.Name}} {{.State.Running}} {{.HostConfig.RestartPolicy.Name}}' $(dock ps -aq) | sort | xargs)" "$1"
}
has_no_service() { equal "$(on_host "$WARREN" service list -q)" ''; }
has_no_volume() { equal "$(on_host "$WARREN" volume list -o json | jq '[.[] | select(.path == null)] | length')" 0; }

# start_takeover ARGUMENT...: runs Warren in the project's directory, in the background.
start_takeover() {
  : >"$MACHINE/takeover.log"
  # shellcheck disable=SC2016 # for the inner shell
  in_project sh -c 'echo $$ >~/takeover.pid; exec "$0" "$@"' "$WARREN" "$@" >"$MACHINE/takeover.log" 2>&1 &
  takeover_job=$!
}
takeover_has_printed() { eventually 300 grep -F "$1" "$MACHINE/takeover.log"; }
signal_takeover() { in_machine kill "-$1" "$(<"$MACHINE/takeover.pid")"; }
# takeover_ends_with STATUS TEXT
takeover_ends_with() {
  local code=0
  wait "$takeover_job" || code=$?
  cat "$MACHINE/takeover.log"
  equal $code "$1" && grep -qF "$2" "$MACHINE/takeover.log"
}
takeover() { in_project "$WARREN" takeover "$@"; }

reboot_host() {
  machine_power_off
  machine_boot
  start_surroundings
}
