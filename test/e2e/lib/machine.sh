# shellcheck shell=bash
# A machine made of namespaces: its own processes, mounts, network, host name and cgroups, a /run that is empty at each boot and a disk that
# is not. Power-off kills its first process, and with it everything that runs in it, at once.
#
# The caller sets MACHINE to a scratch directory.

# shellcheck source=scripts/cgroups.sh
source "$E2E/../../scripts/cgroups.sh"

# The caller's settings must not point a command at an installed Warren. helpers/machine-init.sh hides its files.
forget_installed_warren() {
  local variable
  for variable in "${!WARREN_@}"; do
    case $variable in
      WARREN_LOG_LEVEL | WARREN_PACKAGE | WARREN_RELEASED_BINARY* | WARREN_STRICT | WARREN_TEST_*) ;;
      *) unset "$variable" ;;
    esac
  done
  unset XDG_CONFIG_HOME
  # This one stays visible even if it is the installed one. A scenario may set WARREN to an earlier release.
  export BINARY_UNDER_TEST=${BINARY_UNDER_TEST:-${WARREN:-}}
}
forget_installed_warren

cgroup_controllers() { awk '!/^#/ && $4 == 1 { print $1 }' /proc/cgroups; }
# The cgroups that the machine's first process is put into before it makes them the root of its view.
machine_cgroups() {
  if cgroup_is_v2; then
    echo "/sys/fs/cgroup/$CGROUP"
  else
    local controller
    for controller in $(cgroup_controllers) systemd; do [ ! -d "/sys/fs/cgroup/$controller" ] || echo "/sys/fs/cgroup/$controller/$CGROUP"; done
  fi
}

machine_boot() {
  mkdir -p "$MACHINE"/disk/{warren,config}
  CGROUP=$(basename "$MACHINE")
  export MACHINE CGROUP
  machine_remove_cgroups
  cgroup_claim "$CGROUP" || return
  rm -f "$MACHINE/booted"
  (
    mapfile -t groups < <(machine_cgroups)
    mkdir -p "${groups[@]}"
    for group in "${groups[@]}"; do
      # A cpuset of v1 takes no process before it has processors and memory.
      for file in cpuset.cpus cpuset.mems; do
        cgroup_is_v2 || [ ! -e "$group/$file" ] || cat "${group%/*}/$file" >"$group/$file"
      done
      echo "$BASHPID" >"$group/cgroup.procs"
    done
    exec setsid unshare --mount --uts --ipc --pid --net --cgroup --propagation private --fork --kill-child \
      bash "$E2E/helpers/machine-init.sh" </dev/null >>"$MACHINE/init.log" 2>&1
  ) &
  MACHINE_OUTER=$!
  disown "$MACHINE_OUTER"
  for _ in $(seq $((200 * ${TEST_TIME_FACTOR:-1}))); do
    [ ! -e "$MACHINE/booted" ] || break
    sleep 0.05
  done
  [ -e "$MACHINE/booted" ] || { cat "$MACHINE/init.log" >&2; kill -9 "$MACHINE_OUTER"; return 1; }
  MACHINE_PID=$(tr -d " " <"/proc/$MACHINE_OUTER/task/$MACHINE_OUTER/children")
  # Not earlier: the first process had to be in this cgroup to make it the root of its view.
  if cgroup_is_v2; then cgroup_enable_controllers "$cgroup_root/$CGROUP"; fi
}

# in_machine COMMAND...: runs it there; its working directory is /.
in_machine() (
  [ -n "${MACHINE_PID:-}" ] || { echo "error: the test machine is not booted, so it cannot run: $1" >&2 && exit 1; }
  # nsenter changes no cgroup. With systemd's mount option nsdelegate, runc cannot move a process that is outside the
  # machine's cgroup namespace into a container's cgroup.
  if cgroup_is_v2; then echo "$BASHPID" >"$cgroup_root/$CGROUP/$cgroup_leaf/cgroup.procs" || exit; fi
  exec nsenter --target "$MACHINE_PID" --all "$@"
)

machine_power_off() {
  [ -n "${MACHINE_PID:-}" ] || return 0
  kill -9 "$MACHINE_OUTER" "$MACHINE_PID" 2>/dev/null || true
  # A namespace's processes are gone when its first process has been reaped.
  for _ in $(seq 1000); do
    # Gone, or a zombie that only waits to be reaped.
    if [ ! -d "/proc/$MACHINE_PID" ] || grep -q '^State:.Z' "/proc/$MACHINE_PID/status" 2>/dev/null; then break; fi
    sleep 0.01
  done
  # One that entered it stops when what it runs there is stopped, and would stay so for good.
  pkill -KILL -f "^nsenter --target $MACHINE_PID --all " || true
  # The kernel soon gives its numbers to others, which a second power-off would kill.
  MACHINE_OUTER='' MACHINE_PID=''
}

machine_remove_cgroups() {
  local group groups remaining
  mapfile -t groups < <(machine_cgroups)
  for _ in {1..50}; do
    remaining=()
    for group in "${groups[@]}"; do [ ! -d "$group" ] || remaining+=("$group"); done
    [ ${#remaining[@]} -gt 0 ] || break
    # A frozen process outlives its machine otherwise, though it was killed with it.
    find "${remaining[@]}" -name freezer.state -exec sh -c 'for state; do echo THAWED >"$state"; done' sh {} + 2>/dev/null || true
    find "${remaining[@]}" -depth -type d -exec rmdir {} + 2>/dev/null || sleep 0.1
  done
  cgroup_release "$CGROUP"
}
