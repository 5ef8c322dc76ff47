#!/usr/bin/env bash
# seeds.sh BINARY [OPTION...] SEED...: compares Warren with Docker on drawn cases, as root. See README.md.
set -euo pipefail
E2E=$(realpath "$(dirname "$0")/../e2e")
[[ -f ${1:-} && -x $1 && $# -gt 1 ]] || { echo "usage: seeds.sh BINARY [OPTION...] SEED..." >&2 && exit 2; }
WARREN=$(realpath "$1")
export WARREN
# shellcheck source=test/e2e/lib/use.sh
source "$E2E/lib/use.sh"
use comparison-host
[ "$(id -u)" = 0 ] || { echo "error: the comparison makes namespaces; run it as root" >&2 && exit 1; }

# Each side has a host of its own, because Warren refuses a project that Docker runs on the same machine.
declare -A machines=() outer_pids=() first_pids=()
finish() {
  local status=$? side
  for side in "${!machines[@]}"; do
    MACHINE=${machines[$side]} MACHINE_OUTER=${outer_pids[$side]:-} MACHINE_PID=${first_pids[$side]:-}
    CGROUP=$(basename "$MACHINE")
    machine_power_off
    machine_remove_cgroups
  done
  if [ $status = 0 ]; then rm -rf "$scratch"; else echo "kept for inspection: $scratch"; fi
}
scratch=$(mktemp -d /tmp/warren-seeds.XXXXXX)
trap finish EXIT
trap 'exit 130' INT TERM

for side in docker warren; do
  MACHINE=$scratch/$(basename "$scratch")-$side
  machines[$side]=$MACHINE
  mkdir "$MACHINE" "$scratch/$side"
  machine_boot
  outer_pids[$side]=$MACHINE_OUTER first_pids[$side]=$MACHINE_PID
  start_surroundings
  if [ $side = docker ]; then unpack_docker; fi
  "${side}_start"
  load_images $side
  install /dev/stdin "$scratch/enter-$side" <<END
#!/usr/bin/env bash
$(declare -p E2E MACHINE MACHINE_PID CGROUP)
source "\$E2E/lib/use.sh"
use comparison-host
on_host "\$@"
END
done
"$COMPARISON/seeds.py" "$scratch" "${@:2}"
