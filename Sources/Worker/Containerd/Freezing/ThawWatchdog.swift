import ChildProcess
import ClusterModel
import Foundation

/// A helper process that thaws frozen cgroups if the daemon dies, or hangs past the freeze's time limit.
struct ThawWatchdog {
  /// The watchdog's script. It thaws the cgroups when its stdin closes (as when the daemon dies) or the limit expires.
  /// It thaws them again once stdin has closed, because a hung daemon may resume and freeze a cgroup in between.
  private static let script = """
    trap '' HUP INT TERM
    limit=$1 word=$2
    shift 2
    timeout --foreground --signal=KILL "$limit" cat
    for file; do echo "$word" >"$file"; done
    read -r _
    for file; do echo "$word" >"$file"; done
    """

  private let pid: Int32
  private let lifeline: Int32

  init(for freezers: [CgroupFreezer], limit: Duration) throws {
    var ends: [Int32] = [-1, -1]
    guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
      throw WarrenError(.internalError, "cannot prepare a freeze: \(String(cString: strerror(errno))); try again")
    }
    defer { close(ends[0]) }
    let arguments = ["\(limit / .seconds(1))", freezers.first?.thawWord ?? ""] + freezers.map(\.controlFile)
    do {
      pid = try spawn(
        ["/bin/sh", "-c", Self.script, "warren-thaw"] + arguments, environment: ["PATH=\(SearchPath().text)"],
        inNewSession: true
      ) { actions in
        posix_spawn_file_actions_adddup2(actions, ends[0], 0)
        posix_spawn_file_actions_addopen(actions, 1, "/dev/null", O_WRONLY, 0)
        posix_spawn_file_actions_adddup2(actions, 1, 2)
      }
    } catch {
      close(ends[1])
      throw error
    }
    lifeline = ends[1]
  }

  /// Tells the watchdog to thaw and exit, and waits for its exit, so that it cannot undo the next freeze.
  func finish() async {
    close(lifeline)
    await withCheckedContinuation { continuation in
      Thread.detachNewThread { [pid] in
        while waitpid(pid, nil, 0) < 0, errno == EINTR {}
        continuation.resume()
      }
    }
  }
}
