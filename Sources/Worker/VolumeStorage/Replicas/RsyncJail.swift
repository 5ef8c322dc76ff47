import ChildProcess

/// Confines rsync, which runs as root, to one tree and the system's programs.
///
/// Otherwise a peer, or a container that swaps a directory for a link, could redirect rsync to other files of the node.
/// The PID namespace also ends all of rsync's processes when the daemon dies.
enum RsyncJail {
  enum Side: String {
    /// The tree is `/volume/data`, read-only.
    case sender
    /// The tree is `/volume`.
    case receiver
  }

  /// The script that builds the jail and runs rsync. Its standard input is the connection. A receiver locks the tree,
  /// so it waits until an earlier, killed receiver has stopped writing. The jail is mounted over /sys, because that
  /// directory always exists and never holds user data.
  private static let script = """
    set -eu
    side=$1 tree=$2 identity=$3
    shift 3
    mount -n -t tmpfs -o mode=700,size=1m jail /sys
    cd /sys
    mkdir dev proc volume
    : >dev/null
    for top in usr bin lib lib64; do
      if [ -L "/$top" ]; then cp -P "/$top" .
      elif [ -d "/$top" ]; then mkdir "$top"; mount -n --bind -o ro "/$top" "$top"
      fi
    done
    mount -n -t proc -o ro proc proc
    if [ "$side" = sender ]; then
      point=volume/data
      if [ -d "$tree" ]; then mkdir "$point"; else : >"$point"; fi
      mount -n --rbind -o ro,nodev "$tree" "$point"
      exec 3<&0
    else
      point=volume
      mount -n --bind -o nodev "$tree" "$point"
      exec >&0 9<"$point"
      flock 9
    fi
    [ "$(stat -c %d:%i "$point")" = "$identity" ] || { echo "$tree was replaced" >&2; exit 1; }
    exec chroot . setpriv --bounding-set -sys_chroot,-sys_module,-sys_rawio,-sys_ptrace,-net_admin "$@"
    """

  static func command(_ side: Side, tree: OriginalData, running program: [String]) throws -> ChildCommand {
    let identity = try FileStamp(try tree.open()).version.identity
    let unshare = ["--mount", "--propagation", "slave", "--pid", "--fork", "--kill-child"]
    let shell = ["sh", "-c", script, "sh", side.rawValue, tree.path, "\(identity.device):\(identity.inode)"]
    var command = ChildCommand("unshare", unshare + shell + program)
    command.environment = ["LC_ALL": "C"]
    command.priority = ThreadPriority.isUrgent ? .urgent : .background
    command.remedy = "install util-linux"
    return command
  }
}
