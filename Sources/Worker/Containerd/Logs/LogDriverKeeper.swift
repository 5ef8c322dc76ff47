import ChildProcess
import ClusterModel
import Foundation

/// Starts a container's log driver again whenever it dies. While the driver lives, the keeper sleeps without a timer.
///
/// The keeper holds the driver's pipes open for reading, so the container's output waits there for the next driver. If
/// a driver died while no daemon ran, the keeper reopens the pipes through the shim, which holds their write ends.
struct LogDriverKeeper {
  /// The keeper gives up after this many rounds in a row without a driver.
  private static let mostAttempts = 3
  /// Starts a driver as the shim does, but as no child of the daemon.
  private static let script = #"""
    out=$1 err=$2; shift 2; exec setsid --fork "$@" 3<"$out" 4<"$err" 5</dev/null >/dev/null 2>&1
    """#

  let program: String
  /// The driver's last argument. It contains the task's log directory, and so identifies the driver.
  let settings: String
  let shim: Int32

  /// Runs until it is cancelled, the output has ended, or no driver can be started.
  /// - Parameter warn: receives a warning for the task's status.
  func run(warn: (String) -> Void) async throws {
    // The container's stdout and stderr. With a terminal, stderr may be missing.
    var pipes: [FileHandle] = []
    var attempts = 0
    while attempts < Self.mostAttempts {
      if pipes.first.map(Self.events) == POLLHUP { return }
      attempts += 1
      if let (driver, opened) = findDriver() {
        if attempts > 1 { warn(TaskStatus.restartedLogDriverWarning) }
        pipes = opened
        attempts = 0
        // If the driver cannot be watched, look for it again later.
        if try await !ProcessExit.wait(for: driver) { try await Task.sleep(for: .seconds(5)) }
      } else {
        if pipes.isEmpty { pipes = abandonedPipes() }
        if !pipes.isEmpty { try await start(reading: pipes) }
        try await Task.sleep(for: .seconds(attempts))
      }
    }
    // Returning closes the pipes, so that the container does not block on them.
    if findDriver() == nil { warn(TaskStatus.noLogDriverWarning) }
  }

  /// Looks among the shim's children first. A driver that a daemon has started is found among all processes.
  private func findDriver() -> (pid: Int32, pipes: [FileHandle])? {
    func find(among pids: [String]) -> (Int32, [FileHandle])? {
      let arguments = "\0\(LogDriver.argument)\0\(settings)\0"
      for pid in pids.compactMap({ Int32($0) }) where kernelText("/proc/\(pid)/cmdline").hasSuffix(arguments) {
        guard let output = Self.pipe(3, of: pid) else { continue }
        return (pid, [output] + [Self.pipe(4, of: pid)].compactMap(\.self))
      }
      return nil
    }
    let children = fileNames(in: "/proc/\(shim)/task").flatMap {
      kernelText("/proc/\(shim)/task/\($0)/children").split(separator: " ").map(String.init)
    }
    return find(among: children) ?? find(among: fileNames(in: "/proc"))
  }

  /// Opens the shim's two pipes that have no reader; it made that of stdout first. For a terminal it has no such pair.
  private func abandonedPipes() -> [FileHandle] {
    let descriptors = fileNames(in: "/proc/\(shim)/fd").compactMap { Int32($0) }.sorted().filter {
      Self.pipe($0, of: shim, mode: O_WRONLY).map { Self.events(of: $0) & POLLERR != 0 } == true
    }
    return descriptors.count == 2 ? descriptors.compactMap { Self.pipe($0, of: shim) } : []
  }

  private func start(reading pipes: [FileHandle]) async throws {
    let inputs = (pipes.map { "/proc/\(getpid())/fd/\($0.fileDescriptor)" } + ["/dev/null"]).prefix(2)
    var command = ChildCommand("sh", ["-c", Self.script, "sh"] + inputs + [program, LogDriver.argument, settings])
    command.environment = [:]
    // The next round finds out whether the driver runs.
    _ = try? await command.text(timeout: .seconds(60), limit: 0)
    try Task.checkCancellation()
  }

  /// Opens a new end of a process's pipe; nil if the descriptor is no pipe.
  private static func pipe(_ descriptor: Int32, of pid: Int32, mode: Int32 = O_RDONLY) -> FileHandle? {
    let path = "/proc/\(pid)/fd/\(descriptor)"
    guard (try? FileManager.default.destinationOfSymbolicLink(atPath: path))?.hasPrefix("pipe:") == true,
      case let opened = open(path, mode | O_CLOEXEC), opened >= 0
    else { return nil }
    return FileHandle(fileDescriptor: opened, closeOnDealloc: true)
  }

  private static func events(of pipe: FileHandle) -> Int32 {
    var request = pollfd(fd: pipe.fileDescriptor, events: Int16(POLLIN), revents: 0)
    poll(&request, 1, 0)
    return Int32(request.revents)
  }
}
