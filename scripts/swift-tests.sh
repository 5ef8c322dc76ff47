#!/usr/bin/env bash
# swift-tests.sh SET [OPTION...]: runs one set of the Swift tests that build-tests.sh has built. The options go to
# Swift Testing. The sets do not overlap:
#
#   unit         those that need no privileges; root runs them as the user nobody, so that this stays true
#   root         those that mount file systems, change owners or make namespaces
#   integration  those with a real containerd
#
# For root and integration, an option --filter replaces the set's choice. TEST_PROGRAM names another test program.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/cgroups.sh
source scripts/cgroups.sh

needs_root=(
  'VolumeStorageTests\.'
  'WorkerTests\.(AgentSecret|CatalogReconciler|PathGuard|Replica(Damage|Fault|Proof|Server|Transfer)|Restic|VolumeReconciler)Tests'
  'WarrenCommandsTests\.(DiskFault|WorkerMembership)Tests'
  'RaftStorageTests\.LogDiskFullTests'
  'HealthProbesTests\.(Connection|Descriptor)Tests'
  'ConsensusTests\.LeaderChangeTests/aLeaderOnAFullFileSystemStepsDownAndCatchesUp'
  'ConsensusTests\.RaftMemberTests/aMemberRefusesWritesOnAFullDiskAndRecovers'
)
root_tests=$(IFS='|' && echo "${needs_root[*]}")

# The test binary is run directly, because SwiftPM would wait for other builds. If it crashes, it prints a backtrace.
export SWIFT_BACKTRACE=enable=yes,interactive=no,threads=crashed,registers=none,images=none,symbolicate=fast
# When all tests start together, those that wait for another process time out.
export SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH=8
tests=("${TEST_PROGRAM:-$PWD/.build/debug/warrenPackageTests.xctest}" --testing-library swift-testing "${@:2}")

# choose PATTERN OPTION...: Swift Testing runs what matches any filter, so the set's own would undo the caller's.
choose() { [[ " ${*:2} " == *" --filter "* ]] || tests+=(--filter "$1"); }

case ${1:-} in
  unit)
    tests+=(--skip "$root_tests|IntegrationTests")
    # The capability lets it read a checkout in a private home directory.
    [ "$(id -u)" != 0 ] || tests=(
      env HOME=/nonexistent setpriv --reuid nobody --regid nogroup --clear-groups
      --inh-caps +dac_read_search --ambient-caps +dac_read_search "${tests[@]}"
    )
    ;;
  root) choose "$root_tests" "${@:2}" ;;
  integration)
    cgroup_claim_until_exit
    # One at a time, because each starts its own containerd.
    tests+=(--no-parallel)
    choose IntegrationTests "${@:2}"
    ;;
  *)
    echo "error: there is no set of tests '${1:-}'; choose from: unit root integration" >&2
    exit 2
    ;;
esac

[ "$(id -u)" != 0 ] || tests=(scripts/isolate.sh "${tests[@]}")

status=0
"${tests[@]}" || status=$?
# All tests share one process, so a crash leaves the others without a result.
if [ $status -gt 128 ] && [[ $(kill -l $status) =~ ^(ILL|TRAP|ABRT|BUS|SEGV)$ ]]; then
  echo "error: a test crashed; running each target in its own process, to get the results of the others" >&2
  for target in $("${tests[@]}" --list-tests | cut -d. -f1 | sort -u); do
    target_status=0
    "${tests[@]}" --skip "^(?!$target\\.)" || target_status=$?
    [ $target_status -lt 128 ] || echo "error: a test of $target crashed" >&2
  done
fi
# Swift Testing's status when it has found no test.
[ $status != 69 ] || echo "error: no test of the set '$1' matches; check the name, and the sets in $0" >&2
exit $status
