# shellcheck shell=bash
# For the scenarios that take a project over from a real Docker on the test machine.
for library in programs ../comparison/host; do
  # shellcheck source=/dev/null
  source "$E2E/$library.sh"
done
PROJECT=$MACHINE/shop
mkdir -p "$PROJECT" "$MACHINE/bin"

in_project() { on_host env -C "$PROJECT" "$@"; }
dock() { in_project docker "$@"; }
compose() { in_project "$WARREN" compose "$@"; }
# prints STATUS TEXT COMMAND...
prints() {
  local code=0 output
  output=$("${@:3}" 2>&1) || code=$?
  echo "$output"
  equal "$code" "$1" && grep -qF -- "$2" <<<"$output"
}
# docker_is EXPECTED: of each container its name, whether it runs, and its restart policy.
docker_is() {
  # shellcheck disable=SC2046 # one word for each id
  equal "$(dock inspect -f '{{.Name}} {{.State.Running}} {{.HostConfig.RestartPolicy.Name}}' $(dock ps -aq) | sort | xargs)" "$1"
}
has_no_service() { equal "$(on_host "$WARREN" service list -q)" ''; }
has_no_volume() { equal "$(on_host "$WARREN" volume list -o json | jq '[.[] | select(.path == null)] | length')" 0; }
reboot_host() {
  machine_power_off
  machine_boot
  start_surroundings
}
