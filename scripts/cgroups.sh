# shellcheck shell=bash disable=SC2094 # the root directory is opened only to lock it
# Prepares cgroup v2 for the containers of the tests and the demo. cgroup v1 needs none of this.
#
# A cgroup can enable controllers for its children only while it has no process of its own. The machine's real root is
# the one exception; the root of a cgroup namespace, as in a privileged container or a test machine, is not. So its
# processes move into a leaf. See "No Internal Process Constraint" in https://docs.kernel.org/admin-guide/cgroup-v2.html

cgroup_root=/sys/fs/cgroup
cgroup_leaf=warren-leaf

cgroup_is_v2() { [ -e $cgroup_root/cgroup.controllers ]; }

# cgroup_claim NAME: makes the top-level cgroup NAME, and lets all top-level cgroups use the controllers. Runs overlap,
# so each holds a claim, and the last cgroup_release puts a container's processes back.
cgroup_claim() {
  cgroup_is_v2 || return 0
  { flock 9 && cgroup_enable_controllers $cgroup_root && mkdir -p "$cgroup_root/$1"; } 9<$cgroup_root
}

# cgroup_release NAME: removes that cgroup, if it is there and empty. A root that needed no leaf keeps its controllers,
# as it does after any container of runc: others may have begun to use them.
cgroup_release() {
  cgroup_is_v2 || return 0
  {
    flock 9
    rmdir "$cgroup_root/$1" 2>/dev/null || true
    [ "$(echo $cgroup_root/*/)" != "$cgroup_root/$cgroup_leaf/" ] || cgroup_remove_leaf $cgroup_root
  } 9<$cgroup_root
}

# Holds a claim until the script ends. It replaces the script's EXIT trap.
cgroup_claim_until_exit() {
  trap 'cgroup_release "warren-run-$$"' EXIT
  cgroup_claim "warren-run-$$"
}

# cgroup_enable_controllers DIRECTORY: for its children. Its own processes move into the leaf.
cgroup_enable_controllers() {
  local controllers
  read -ra controllers <"$1/cgroup.controllers"
  # Repeated, because a process can fork before it is moved.
  for _ in {1..100}; do
    # Only the real root has no type.
    if [[ -e $1/cgroup.type && -n $(<"$1/cgroup.procs") ]]; then
      mkdir -p "$1/$cgroup_leaf" && cgroup_move_processes "$1" "$1/$cgroup_leaf"
    fi
    # In one write, which fails as a whole. The kernel would accept cpu or pids alone beside a process, and then treat
    # the cgroup as threaded, in which no container starts.
    if echo "${controllers[*]/#/+}" 2>/dev/null >"$1/cgroup.subtree_control"; then return 0; fi
  done
  echo "error: cannot enable the controllers '${controllers[*]}' in $1; in a container, start a new one with" \
    "--privileged" >&2
  return 1
}

# cgroup_remove_leaf DIRECTORY: undoes cgroup_enable_controllers.
cgroup_remove_leaf() {
  local controllers
  read -ra controllers <"$1/cgroup.controllers"
  echo "${controllers[*]/#/-}" >"$1/cgroup.subtree_control"
  for _ in {1..100}; do
    cgroup_move_processes "$1/$cgroup_leaf" "$1"
    if rmdir "$1/$cgroup_leaf" 2>/dev/null; then return 0; fi
  done
  echo "warning: cannot remove the cgroup $1/$cgroup_leaf" >&2
}

# cgroup_move_processes FROM TO: a process that has ended meanwhile is no error.
cgroup_move_processes() {
  local pid pids
  mapfile -t pids <"$1/cgroup.procs"
  for pid in "${pids[@]}"; do echo "$pid" 2>/dev/null >"$2/cgroup.procs" || true; done
}
