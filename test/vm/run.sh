#!/usr/bin/env bash
# run.sh [--system SYSTEM] BINARY_DIR [STEP...]: packages BINARY_DIR/warren, installs that in a VM with systemd and
# cgroup v2, and runs these steps, or all that the system has. SYSTEM is debian-12 (the default),
# debian-12-minimal, debian-13, debian-13-arm64 or debian-unstable. For arm64 it packages BINARY_DIR/arm64/warren.
# WARREN_PACKAGE names a Debian package to install instead.
# The step cgroup-v2 also runs warrenPackageTests.xctest, from BINARY_DIR or else from .build/debug.
# See docs/testing/gate.md.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)

refuse() {
  echo "error: $1" >&2
  exit 2
}
system=debian-12 architecture=amd64
if [ "${1:-}" = --system ]; then
  system=${2:-}
  shift 2 || true
fi
# The steps of on_node share the node that "install" makes. Each of on_fresh_disk starts from the base disk.
case $system in
  debian-12)
    on_node="install limits apparmor signals restart reboot power-cut volumes fence follow second-node firewall"
    on_node+=" package ssh-cluster"
    on_fresh_disk="tutorial cgroup-v2 nfs"
    ;;
  debian-12-minimal)
    on_node=
    on_fresh_disk=bare-server
    ;;
  debian-13)
    on_node="install limits apparmor signals takeover reboot"
    on_fresh_disk="tutorial unprivileged swarm"
    ;;
  debian-13-arm64)
    architecture=arm64
    on_node="install reboot mixed-cluster"
    on_fresh_disk=
    ;;
  debian-unstable)
    on_node="install limits apparmor signals takeover reboot"
    on_fresh_disk=tutorial
    ;;
  *) refuse "there is no system '$system'; the top of $0 lists them" ;;
esac
all="$on_node $on_fresh_disk"

[ $# -gt 0 ] || refuse "usage: run.sh [--system SYSTEM] BINARY_DIR [STEP...]; the steps of $system are: $all"
# On arm64, only mixed-cluster also needs the program for amd64.
if [[ $architecture = amd64 || ${*:2} != install ]]; then
  [[ -f $1/warren && -x $1/warren ]] || refuse "$1 does not contain the program warren"
fi
packaged=$1/warren
[ $architecture = amd64 ] || packaged=$1/$architecture/warren
[ -x "$packaged" ] || refuse "there is no $packaged; run: make package ARCH=$architecture"
read -ra steps <<<"${*:2}"
[ ${#steps[@]} -gt 0 ] || read -ra steps <<<"$all"
node_steps=()
fresh_steps=()
for step in "${steps[@]}"; do
  [[ " $all " == *" $step "* ]] || refuse "$system has no step '$step'; choose from: $all"
  if [[ " $on_node " == *" $step "* ]]; then node_steps+=("$step"); else fresh_steps+=("$step"); fi
done
tests=$1/warrenPackageTests.xctest
[ -x "$tests" ] || tests=$root/.build/debug/warrenPackageTests.xctest
[[ ${steps[*]} != *cgroup-v2* || -x $tests ]] || refuse "the step cgroup-v2 needs $tests; run: scripts/build-tests.sh"
[ "$(id -u)" = 0 ] || refuse "the test makes a network namespace; run it as root"
[ "$(uname -m)" = x86_64 ] || refuse "the test needs an x86_64 host"

dir=$(realpath -m "${VM_DIR:-$root/.build/vm}/$system")
if [ -z "${VM_IN_NAMESPACE:-}" ]; then
  "$root/scripts/dependencies.sh" run vm
  [ $architecture = amd64 ] || "$root/scripts/dependencies.sh" cross vm-arm64
  mkdir -p "$dir"
  exec 9>"$dir/lock"
  flock --nonblock 9 || refuse "another run uses $dir; wait for it, or set VM_DIR"
  "$here/base-disk.sh" "$system" "$dir/base"
  if [[ ${fresh_steps[*]} =~ tutorial|unprivileged ]]; then "$here/tutorial-images.sh" "$dir/images"; fi
  if [[ ${steps[*]} == *cgroup-v2* ]]; then "$here/cgroup-v2-files.sh" "$packaged" "$tests" "$dir/cgroup-v2"; fi
  # The namespace has no route out, and disappears with its last process.
  VM_IN_NAMESPACE=yes exec unshare --net bash "$here/run.sh" --system "$system" "$@"
fi

# shellcheck disable=SC2034 # the steps use it
warren=$(realpath "$1/warren")
base=$dir/base
work=$dir/run
passed=0
failed=0
completed=''
# shellcheck source=test/vm/machine.sh
source "$here/machine.sh"
# shellcheck source=test/vm/tutorial.sh
source "$here/tutorial.sh"

# require WHAT COMMAND...: counts one expectation, and ends the run if it is not met.
require() {
  if "${@:2}" >"$work/output" 2>&1; then
    passed=$((passed + 1))
    echo "  ok    $1"
  else
    failed=$((failed + 1))
    echo "  FAIL  $1"
    tail -n 30 "$work/output" | sed 's/^/        | /'
    return 1
  fi
}
# check WHAT COMMAND...: counts one expectation; the run continues.
check() { require "$@" || true; }

finish() {
  local status=$?
  # A signal can arrive while the output of a check is redirected.
  exec >&3 2>&1
  if [ -z "$completed" ]; then
    echo "The run stopped early; the remaining checks did not run."
    [ "$failed" != 0 ] || failed=1
  fi
  if [ "$failed" != 0 ] && [ "$status" -lt 128 ]; then
    VM_COMMAND_TIMEOUT=60 vm journalctl --no-pager >"$work/journal.log" 2>&1 || true
  fi
  vm_power_off
  second_power_off
  stop_outside
  if [ -n "${MACHINE_PID:-}" ]; then machine_power_off && machine_remove_cgroups; fi
  rm -rf "$work"/{disk,second,files,files.disk,output,registry}
  if [ "$failed" = 0 ]; then rm -rf "$work"; else echo "The VM's logs are in $work."; fi
  echo "$passed passed, $failed failed"
  exit $((failed > 0))
}
rm -rf "$work"
mkdir -p "$work/files/test"
exec 3>&1
trap finish EXIT
trap 'exit 130' INT TERM HUP

# That step installs no package, so alone it also takes a debug binary.
[ "${steps[*]}" = cgroup-v2 ] || if [ -n "${WARREN_PACKAGE:-}" ]; then
  cp "$WARREN_PACKAGE" "$work/files"
else
  "$root/scripts/package.sh" "$packaged" "$work/files" >/dev/null
fi
if [[ ${steps[*]} == *cgroup-v2* ]]; then mv "$dir/cgroup-v2" "$work/files"; fi
cp -R "$here/guest" "$work/files/test"
cp "$root/test/e2e/lib/assertions.sh" "$work/files/test/guest"
if [ $architecture = arm64 ]; then
  BUSYBOX=$base/busybox MACHINE_TYPE=aarch64 "$root/scripts/web-image.sh" "$work/files/web.tar"
else
  "$root/scripts/web-image.sh" "$work/files/web.tar"
fi
vm_create "$work/files"

run_step() {
  echo "-- $1 (at $SECONDS s)"
  # shellcheck source=/dev/null
  source "$here/steps/$1.sh"
}
[ ${#node_steps[@]} = 0 ] || run_step install
for step in "${node_steps[@]}" "${fresh_steps[@]}"; do [ "$step" = install ] || run_step "$step"; done
echo "-- done (at $SECONDS s)"
completed=yes
