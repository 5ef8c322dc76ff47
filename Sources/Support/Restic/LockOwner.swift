import Foundation

/// Runs restic under a host name that is unique to this machine and this boot.
///
/// `restic unlock` removes a lock that was not refreshed for 30 minutes. If a lock has the local host name, restic also
/// sends SIGHUP to the lock's pid, and removes the lock if no such process exists (`Lock.Stale` in restic's source).
/// That is unsafe with the real host name: cloned machines share it, and pids are reused.
enum LockOwner {
  private static let directory = "/run/warren/restic-owner"
  private static let suffixLength = 18

  /// Shell code that defines restic's host name. The name ends in a random suffix, stored in /run so that it is never
  /// part of a disk image. Each running restic holds a shared flock(2) on the directory that stores the suffix.
  private static let setUp = """
    set -eu
    owner=\(directory)
    mkdir -p /run/warren
    mkdir -p -m 700 $owner
    read -r host </proc/sys/kernel/hostname
    read -r random </proc/sys/kernel/random/uuid
    ln -sT "$random" $owner/suffix 2>/dev/null || true
    suffix=$(readlink $owner/suffix)
    exec 9<$owner
    # LXC mounts the file read-only, and hostname(1) refuses some names that the kernel takes.
    set_host() { printf %s "$1" 2>/dev/null >/proc/sys/kernel/hostname || hostname "$1"; }
    name_host() { set_host "$(printf '%.45s-%.\(suffixLength)s' "$host" "$1")"; }

    """

  /// Returns the arguments of `unshare` for any restic command but `unlock`.
  /// - Parameter note: the path of an `ExclusiveLockNote`. restic runs even if the note cannot be written.
  static func running(_ restic: [String], note: String?) -> [String] {
    let script = """
      flock --shared 9
      name_host "$suffix"
      if [ -n "$1" ]; then
        read -r name </proc/sys/kernel/hostname
        { mkdir -p "${1%/*}" && printf %s "$name" >"$1" && sync "$1" "${1%/*}"; } 2>/dev/null || true
      fi
      shift
      exec "$@"
      """
    return ["--uts", "sh", "-c", setUp + script, "sh", note ?? ""] + restic
  }

  static func isOfThisBoot(_ hostName: String) -> Bool {
    let suffix = try? FileManager.default.destinationOfSymbolicLink(atPath: "\(directory)/suffix")
    return suffix.map { hostName.hasSuffix($0.prefix(suffixLength)) } ?? false
  }

  /// Returns the arguments of `unshare` for `restic unlock`. The command runs in an empty PID namespace, where it can
  /// signal no process. It therefore removes every lock that has its own host name. So while another restic is running
  /// on this machine, the command gets a random host name instead of the usual one.
  /// - Parameter earlierName: the name that this machine had in an earlier boot.
  static func unlocking(_ restic: [String], as earlierName: String? = nil) -> [String] {
    let script = """
      if [ -n "$1" ]; then set_host "$1"
      elif flock --exclusive --nonblock 9; then name_host "$suffix"
      else name_host "$random"
      fi
      shift
      exec setpriv --pdeathsig KILL unshare --pid --fork --kill-child "$@"
      """
    return ["--uts", "sh", "-c", setUp + script, "sh", earlierName ?? ""] + restic
  }
}
