#!/usr/bin/env bash
# Runs the tests on real containerd with other versions of it than the machine's, and with crun: scripts/test-containerd-versions.sh [--smoke] [NAME...]
# NAME is one of 1.6 (the machine's own, Debian 12), 1.7 (Debian 13), 2 (Debian sid), crun (the machine's containerd with crun); without one, all.
# --smoke runs a short choice of the tests. Packages are only unpacked, under .build; nothing newer is installed. Needs root and a build
# (swift build --build-tests). Ends with the number of the names that failed.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/cgroups.sh
source scripts/cgroups.sh

tests='IntegrationTests'
if [ "${1:-}" = --smoke ]; then
  tests='twoReplicasServeAPort|aRestartedWorkerAdoptsRunning|containersSurviveAContainerdRestart'
  tests+='|anImageIsPulledWithoutCredentials|containerdOutlivesTheDaemon'
  shift
fi
[ $# -gt 0 ] || set -- 1.6 1.7 2 crun

# run NAME: in a mount namespace of its own, so that nothing it mounts stays.
run() {
  # shellcheck disable=SC2016
  unshare -m --propagation slave bash -c '
    # crun refuses a machine with both versions of cgroups; runc does not mind.
    if [ "$1" = crun ] && mountpoint -q /sys/fs/cgroup/unified; then
      umount /sys/fs/cgroup/unified
      # It still writes files there.
      mount -t tmpfs tmpfs /sys/fs/cgroup/unified
    fi
    exec .build/debug/warrenPackageTests.xctest --testing-library swift-testing --no-parallel --filter "$2"
  ' run "$1" "$tests"
}

cgroup_claim_until_exit
failed=0
for name in "$@"; do
  unset WARREN_TEST_CONTAINERD WARREN_TEST_RUNTIME
  case $name in
    1.6) ;;
    1.7) WARREN_TEST_CONTAINERD=$(scripts/debian-package.sh containerd trixie)/usr/bin/containerd ;;
    2) WARREN_TEST_CONTAINERD=$(scripts/debian-package.sh containerd sid)/usr/bin/containerd ;;
    crun)
      command -v crun >/dev/null || scripts/dependencies.sh crun
      WARREN_TEST_RUNTIME=$(command -v crun)
      ;;
    *)
      echo "error: there is no '$name'; choose from 1.6, 1.7, 2 and crun" >&2
      exit 2
      ;;
  esac
  [ -z "${WARREN_TEST_CONTAINERD:-}" ] || export WARREN_TEST_CONTAINERD
  [ -z "${WARREN_TEST_RUNTIME:-}" ] || export WARREN_TEST_RUNTIME
  printf '\n== %s: %s, %s\n' "$name" "$("${WARREN_TEST_CONTAINERD:-containerd}" --version)" "$("${WARREN_TEST_RUNTIME:-runc}" --version | head -1)"
  run "$name" || { failed=$((failed + 1)) && echo "FAILED with $name"; }
done
exit "$failed"
