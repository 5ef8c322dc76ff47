#!/usr/bin/env bash
# run.sh docker|record|BINARY [FILE...]: runs these cases, or all, on a new test host, as root. See README.md.
set -euo pipefail
E2E=$(realpath "$(dirname "$0")/../e2e")

mode=${1:-}
builder=${BUILDER:-buildah}
[[ $builder =~ ^(buildah|docker)$ ]] || { echo "error: BUILDER must be buildah or docker" >&2 && exit 2; }
if [[ $mode != docker && $mode != record ]]; then
  [[ -f $mode && -x $mode ]] || { echo "usage: run.sh docker|record|BINARY [FILE...]" >&2 && exit 2; }
  WARREN=$(realpath "$mode")
  export WARREN
  mode=warren
fi
shift
# shellcheck source=test/e2e/lib/use.sh
source "$E2E/lib/use.sh"
override evidence
use comparison-host
[ $# -gt 0 ] || set -- "$COMPARISON"/{cases,verbs,builds}/*.txt
cases=()
for file; do cases+=("$(realpath -e "$file")"); done
[ "$(id -u)" = 0 ] || { echo "error: the comparison makes namespaces; run it as root" >&2 && exit 1; }

finish() {
  local status=$?
  [ $status = 0 ] || failed=$((failed + 1))
  machine_power_off
  [ -z "${CGROUP:-}" ] || machine_remove_cgroups
  if [ "$failed" = 0 ]; then rm -rf "$MACHINE"; else echo "kept for inspection: $MACHINE"; fi
  echo "${passed:?} passed, $failed failed"
  exit $((failed > 0))
}
MACHINE=$(mktemp -d /tmp/warren-comparison.XXXXXX)
trap finish EXIT
trap 'exit 130' INT TERM
# A failed case prints its own log.
evidence() { :; }

# Warren prefers the other builders, so the test host hides them.
buildah_start() {
  for file in /usr/bin/{docker,podman}; do [ ! -e "$file" ] || on_host mount --bind /dev/null "$file"; done
}
buildah_load() { on_host buildah pull --quiet "oci-archive:$1"; }

machine_boot
start_surroundings
if [[ $mode != warren || $builder = docker ]]; then unpack_docker; fi
if [[ $mode = warren && ${cases[*]} = */builds/* ]]; then
  "${builder}_start"
  load_images "$builder"
fi
compare_cases "$mode" "${cases[@]}"
