/// Runs restic under a host name that no other machine, and no other boot of this one, has.
///
/// `restic unlock` removes a lock that was not refreshed for 30 minutes. It also sends SIGHUP to the pid of each lock
/// with its own host name, and removes the lock if there is no such process (`Lock.Stale` in restic's source). But
/// cloned machines share a host name, and pids are reused.
enum LockOwner {
  /// The name ends in a random suffix, which is kept in memory so that no disk image can copy it. Every restic holds a
  /// shared flock(2) on the suffix's directory.
  private static let setUp = """
    set -eu
    owner=/run/warren/restic-owner
    mkdir -p /run/warren
    mkdir -p -m 700 $owner
    read -r host </proc/sys/kernel/hostname
    read -r random </proc/sys/kernel/random/uuid
    ln -sT "$random" $owner/suffix 2>/dev/null || true
    suffix=$(readlink $owner/suffix)
    exec 9<$owner
    name_host() { printf '%.45s-%.18s' "$host" "$1" >/proc/sys/kernel/hostname; }

    """

  /// The arguments of `unshare` for any command but `unlock`.
  static func running(_ restic: [String]) -> [String] {
    let script = """
      flock --shared 9
      name_host "$suffix"
      exec "$@"
      """
    return ["--uts", "sh", "-c", setUp + script, "sh"] + restic
  }

  /// The arguments of `unshare` for `unlock`. In its empty PID namespace it can signal no process, and finds every
  /// lock of its name dead. So it gets this machine's name only while no other restic runs here.
  static func unlocking(_ restic: [String]) -> [String] {
    let script = """
      if flock --exclusive --nonblock 9; then name_host "$suffix"; else name_host "$random"; fi
      exec setpriv --pdeathsig KILL unshare --pid --fork --kill-child "$@"
      """
    return ["--uts", "sh", "-c", setUp + script, "sh"] + restic
  }
}
