#!/usr/bin/env bash
# run.sh BINARY_DIR [STEP...]: packages BINARY_DIR/warren, installs that in a Debian 12 VM with systemd and cgroup v2, and runs
# these steps, or all of them. The step "install" always runs first. See docs/testing/gate.md.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)
all="install limits apparmor restart reboot power-cut volumes fence second-node firewall package ssh-cluster"

refuse() {
  echo "error: $1" >&2
  exit 2
}
[ $# -gt 0 ] || refuse "usage: run.sh BINARY_DIR [STEP...]; the steps are: $all"
[[ -f $1/warren && -x $1/warren ]] || refuse "$1 does not contain the program warren"
read -ra steps <<<"${*:2}"
[ ${#steps[@]} -gt 0 ] || read -ra steps <<<"$all"
for step in "${steps[@]}"; do
  [[ " $all " == *" $step "* ]] || refuse "there is no step '$step'; choose from: $all"
done
[ "$(id -u)" = 0 ] || refuse "the test makes a network namespace; run it as root"
[ "$(uname -m)" = x86_64 ] || refuse "the test needs an x86_64 host"

dir=$(realpath -m "${VM_DIR:-$root/.build/vm}")
if [ -z "${VM_IN_NAMESPACE:-}" ]; then
  "$root/scripts/dependencies.sh" run vm
  mkdir -p "$dir"
  exec 9>"$dir/lock"
  flock --nonblock 9 || refuse "another run uses $dir; wait for it, or set VM_DIR"
  "$here/base-disk.sh" "$dir/base"
  # The namespace has no route out, and disappears with its last process.
  VM_IN_NAMESPACE=yes exec unshare --net bash "$here/run.sh" "$@"
fi

# shellcheck disable=SC2034 # the steps use it
warren=$(realpath "$1/warren")
base=$dir/base work=$dir/run passed=0 failed=0 completed=''
# shellcheck source=test/vm/machine.sh
source "$here/machine.sh"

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
  rm -rf "$work"/{disk,second,files,files.disk,output}
  if [ "$failed" = 0 ]; then rm -rf "$work"; else echo "The VM's logs are in $work."; fi
  echo "$passed passed, $failed failed"
  exit $((failed > 0))
}
rm -rf "$work"
mkdir -p "$work/files/test"
exec 3>&1
trap finish EXIT
trap 'exit 130' INT TERM HUP

"$root/scripts/package.sh" "$1/warren" "$work/files" >/dev/null
cp -R "$here/guest" "$work/files/test"
"$root/scripts/web-image.sh" "$work/files/web.tar"
vm_create "$work/files"

run_step() {
  echo "-- $1 (at $SECONDS s)"
  # shellcheck source=/dev/null
  source "$here/steps/$1.sh"
}
run_step install
for step in "${steps[@]}"; do [ "$step" = install ] || run_step "$step"; done
completed=yes
