import ClusterModel
import Glibc

/// A background process that outlives Warren. Warren either started it in a separate session, or adopted it by pid.
struct DaemonProcess: Sendable {
  let pid: Int32

  /// Adopts a running process. Returns nil when the process is gone, or its pid now belongs to another program.
  init?(running pid: Int32, commandContains text: String) {
    guard pid > 1, fileText("/proc/\(pid)/cmdline")?.contains(text) == true else { return nil }
    self.pid = pid
  }

  /// Starts a program that inherits nothing from this process. Its stdout and stderr are appended to the file `output`.
  init(launching arguments: [String], output: String, environment: [String]) throws(WarrenError) {
    pid = try spawn(arguments, environment: environment, inNewSession: true) { streams in
      posix_spawn_file_actions_addopen(streams, 0, "/dev/null", O_RDONLY, 0)
      posix_spawn_file_actions_addopen(streams, 1, output, O_WRONLY | O_CREAT | O_APPEND, 0o640)
      posix_spawn_file_actions_adddup2(streams, 1, 2)
    }
  }

  /// Whether the process is running. If it is a child that has ended, this call also reaps it.
  var isRunning: Bool {
    var status: Int32 = 0
    let ended = waitpid(pid, &status, WNOHANG)
    // `waitpid` fails unless the process is a child, so fall back to signal 0. An adopted process can still be a child,
    // if this process started it and then called execv(2).
    return ended == 0 || (ended < 0 && kill(pid, 0) == 0)
  }

  /// Sends SIGTERM, and SIGKILL if the process still runs after `limit`.
  func stop(within limit: Duration) async {
    kill(pid, SIGTERM)
    let end = ContinuousClock.now + limit
    while isRunning {
      if ContinuousClock.now > end { kill(pid, SIGKILL) }
      try? await Task.sleep(for: .milliseconds(50))
    }
  }
}
