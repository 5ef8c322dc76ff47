# shellcheck shell=bash disable=SC2154
# The parts of the gate that depend on cgroups, and the demo: on a host with systemd, then in a privileged container.
# CGROUP_TESTS chooses some of them, as in "host-stats container-demo".

# Each scenario runs in one place only, since its machines look the same from inside in both.
all_tests="host-stats host-freezes host-integration host-demo container-faults container-integration container-demo"
chosen_tests=${CGROUP_TESTS:-$all_tests}
for name in $chosen_tests; do
  [[ " $all_tests " == *" $name "* ]] || refuse "CGROUP_TESTS has no '$name'; choose from: $all_tests"
done

# passes LOG COMMAND...: keeps the whole output, since a failed check is seldom among the last lines.
passes() {
  VM_COMMAND_TIMEOUT=3600 "${@:2}" >"$1" 2>&1 && return
  grep -a -A 5 -E '^  FAIL |✘|error:' "$1" | head -n 25
  echo "see $1"
  return 1
}
# check_tests_in PLACE GUEST...: GUEST runs a function of the VM in that place.
check_tests_in() {
  local name
  for name in $chosen_tests; do
    [[ $name != "$1"-* ]] || check "$name passes" passes "$work/$name.log" "${@:2}" run_test "${name#*-}"
  done
}

# Warren's own deadlines, such as that of a join, run out in an emulated machine with the host's time.
counted_time=yes require "a fresh VM boots" vm_boot_fresh
require "it gets the programs of the tests" guest install_test_programs
require "systemd has mounted cgroup v2 with nsdelegate" guest has_nsdelegate
check_tests_in host guest
check "the host has no cgroup left but systemd's" guest has_only_systemd_cgroups

require "a privileged container starts" guest start_job_container
require "the root of its cgroup namespace has processes" guest in_job_container has_processes_in_namespace_root
check_tests_in container guest in_job_container
check "the container's cgroups are as before" guest in_job_container has_untouched_cgroups
