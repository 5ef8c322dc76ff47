#!/usr/bin/env bash
# run.sh [--test-all|--soak] BINARY [SEED [SCENARIO...]]
#
# Runs end-to-end scenarios against BINARY on real containerd, as root. Each scenario boots its own machines, made of
# namespaces (lib/machine.sh). SEED repeats the random choices of an earlier run; an empty SEED picks a new one.
#
# Without a SCENARIO it runs every scenarios/AREA/NAME.sh, except those that contain one of the lines
#
#   # suite: test-all
#   # suite: soak
#
# With --test-all or --soak it runs only those. E2E_RUNNERS scenarios (3 by default) run at a time. They are taken from
# one queue, longest first according to durations.txt.
set -euo pipefail
E2E=$(cd "$(dirname "$0")" && pwd)
# A scenario that takes longer than this many seconds hangs, and fails. One may set its own with the line
# "# time limit: SECONDS".
time_limit=1200

usage_error() {
  echo "error: $*" >&2
  exit 2
}

# scenario_file NAME: prints its path. Names are unique across the areas.
scenario_file() {
  local files=("$E2E"/scenarios/*/"$1.sh")
  [ -f "${files[0]}" ] && echo "${files[0]}"
}

suite="test"
case ${1:-} in --test-all | --soak) suite=${1#--} && shift ;; esac
[ $# -gt 0 ] || usage_error "usage: run.sh [--test-all|--soak] BINARY [SEED [SCENARIO...]]"
[[ -f $1 && -x $1 ]] || usage_error "$1 is not an executable file"
WARREN=$(readlink -f "$1")
SEED=${2:-$((RANDOM * 32768 + RANDOM))}
[[ $SEED =~ ^(0|[1-9][0-9]*)$ ]] || usage_error "the seed must be a number, not '$SEED'"
runners=${E2E_RUNNERS:-3}
[[ $runners =~ ^[1-9][0-9]*$ ]] || usage_error "E2E_RUNNERS must be a positive number, not '$runners'"
shift $(($# > 2 ? 2 : $#))
for name in "$@"; do
  scenario_file "$name" >/dev/null || usage_error "there is no scenario '$name' in $E2E/scenarios"
done
if [ "$(id -u)" != 0 ]; then
  echo "error: these tests make namespaces and run containers; run them as root" >&2
  exit 1
fi

if [ $# != 1 ]; then
  # shellcheck source=test/e2e/queue.sh
  source "$E2E/queue.sh"
  if [ $# = 0 ]; then mapfile -t names < <(scenarios_of "$suite"); else names=("$@"); fi
  run_queue "$runners" "$time_limit" "${names[@]}"
  exit
fi

scenario=$1
MACHINE=$(mktemp -d /tmp/warren-e2e.XXXXXX)
export E2E WARREN SEED MACHINE MIRROR_NETWORK=/proc/$$/ns/net
# shellcheck source=test/e2e/lib/use.sh
source "$E2E/lib/use.sh"
use checks programs single-machine

# A scenario that ends inside a check still has its output redirected to that check's file.
exec {report}>&1
stopped_at=''

finish() {
  local status=$?
  trap '' INT TERM
  trap - ERR
  set +e
  exec >&"$report" 2>&1
  if [ -n "$set_up_failed" ]; then
    echo "  STOP  the set-up failed, so the remaining checks did not run"
  elif [ $status != 0 ]; then
    failed=$((failed + 1))
    echo "  FAIL  the scenario stopped early with status $status"
    [ -z "$stopped_at" ] || echo "$stopped_at"
    echo "        logs: $(logs_directory)"
  fi
  if declare -F fleet_down >/dev/null; then fleet_down; fi
  machine_power_off
  [ -z "${CGROUP:-}" ] || machine_remove_cgroups
  if [ "$failed" = 0 ]; then rm -rf "$MACHINE"; else echo "kept for inspection: $MACHINE (seed $SEED)"; fi
  printf '%s passed, %s failed\n' "$passed" "$failed"
  exit $((failed > 0))
}
trap finish EXIT
# These note the line of a command that fails outside a check, or that hangs until the time limit.
set -o errtrace
trap 'stopped_at=$(print_callers)' ERR
trap 'stopped_at=$(print_callers); exit 130' INT TERM

if [ -n "${QUEUE_WEB_IMAGE:-}" ]; then
  cp "$QUEUE_WEB_IMAGE" "$MACHINE/web.tar"
else
  "$E2E/../../scripts/web-image.sh" "$MACHINE/web.tar"
fi
printf '\n-- %s (seed %s)\n' "$scenario" "$SEED"
RANDOM=$((SEED % 32768))
# shellcheck source=/dev/null
source "$(scenario_file "$scenario")"
