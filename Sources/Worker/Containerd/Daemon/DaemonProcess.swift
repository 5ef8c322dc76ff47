import ClusterModel
import Glibc

/// A process that outlives this one. It was either started in a separate session or found running.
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

  /// Whether the process runs. Reading this reaps an ended child, which would otherwise stay as a zombie.
  var isRunning: Bool {
    var status: Int32 = 0
    let ended = waitpid(pid, &status, WNOHANG)
    // An adopted process is still a child if it was started before this process called execv(2). For any other adopted
    // process `waitpid` fails, so probe it with signal 0.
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
