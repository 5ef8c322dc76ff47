import CLinux
import ClusterModel
import FoundationEssentials
import Glibc
import Logging

/// A containerd that Warren starts, monitors and restarts.
struct OwnContainerd: Sendable {
  let socketPath: String
  private let directory: String
  private let runDirectory: String?
  private let program: String
  private let searchPath: [String]
  private let withoutPlugins: [String]
  private let clock: any Clock<Duration>
  private let logger: Logger

  private static let longestSocketPath = 107
  private static let watchInterval = Duration.milliseconds(500)
  /// How long containerd may take to start listening. Before it listens, it reconnects to the shims one by one, with a
  /// timeout of one minute each.
  private static let loadLimit = Duration.seconds(120)
  private static let answerLimit = Duration.seconds(20)
  private static let stopLimit = Duration.seconds(10)
  private static let longestPause = Duration.seconds(30)
  private static let mostLogBytes = 10_000_000

  private var pidFile: String { directory + "/containerd.pid" }
  private var configFile: String { directory + "/config.toml" }
  private var logFile: String { directory + "/containerd.log" }

  static func socketPath(in directory: String) -> String { directory + "/containerd.sock" }

  /// - Throws: `WarrenError` when containerd is not installed or the folder's path is too long for a socket.
  init(_ configuration: ContainerdDaemon.Configuration, logger: Logger) throws(WarrenError) {
    directory = configuration.directory
    runDirectory = configuration.runDirectory
    searchPath = configuration.searchPath
    withoutPlugins = configuration.withoutPlugins
    clock = configuration.clock
    self.logger = logger
    socketPath = Self.socketPath(in: directory)
    guard socketPath.utf8.count <= Self.longestSocketPath else {
      throw WarrenError(
        .invalidArgument, "the path \(socketPath) is too long for a socket; use a data directory with a shorter path")
    }
    guard let program = searchPath.map({ $0 + "/containerd" }).first(where: { access($0, X_OK) == 0 }) else {
      throw WarrenError(
        .failedPrecondition,
        "no containerd answers and none is installed; install it, on Debian: apt-get install containerd runc")
    }
    self.program = program
  }

  /// Keeps containerd running until the task is cancelled, and then stops it. The containers keep running.
  func run() async {
    var backoff = ExponentialBackoff(.milliseconds(250)...Self.longestPause)
    while !Task.isCancelled {
      let lasted = await clock.measure { await runOnce() }
      if Task.isCancelled { return }
      if lasted > Self.longestPause { backoff.reset() }
      logger.warning("containerd.starting-again", metadata: ["after": "\(backoff.delay)", "log": "\(logFile)"])
      try? await clock.sleep(for: backoff.next())
    }
  }

  private func runOnce() async {
    do { try await watch(try await adopt() ?? launch()) } catch {
      if !Task.isCancelled { logger.error("containerd.failed", metadata: ["error": "\(error)", "log": "\(logFile)"]) }
    }
  }

  /// Takes over the containerd that an earlier run of Warren left running.
  private func adopt() async throws -> DaemonProcess? {
    let text = fileText(pidFile)
    guard let pid = text.flatMap({ Int32($0) }), let process = DaemonProcess(running: pid, commandContains: configFile)
    else { return nil }
    let begun = ContinuousClock.now
    while process.isRunning {
      let answers = await ContainerdProbe.answers(socketPath, within: .seconds(10))
      // Return the process after a cancellation too, so that `watch` stops containerd.
      if answers || Task.isCancelled {
        logger.info("containerd.adopted", metadata: ["pid": "\(pid)"])
        return process
      }
      let isLoading = NodeFacts.peerPID(socketPath) == nil
      if .now - begun > (isLoading ? Self.loadLimit : Self.answerLimit) {
        logger.warning("containerd.hung", metadata: ["pid": "\(pid)"])
        await process.stop(within: Self.stopLimit)
        return nil
      }
      // containerd does not announce that it is ready, so poll. Sleep, because the probe can fail immediately.
      try? await Task.sleep(for: Self.watchInterval)
    }
    return nil
  }

  private func launch() throws -> DaemonProcess {
    try FileManager.default.createDirectory(
      atPath: directory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o711])
    var environment = ["PATH=" + searchPath.joined(separator: ":")]
    if let runDirectory {
      try FileManager.default.createDirectory(
        atPath: runDirectory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o711])
      // Set TMPDIR to a directory in memory, because the shims pass each command to runc in a temporary file.
      environment.append("TMPDIR=\(runDirectory)")
    }
    let state = stateDirectory
    let configuration = configuration(state: state, address: state.isWithin(directory) ? socketPath : linkSocket())
    do { try Self.keep(configuration, in: configFile) } catch  where access(configFile, R_OK) == 0 {
      logger.warning("containerd.configuration-not-renewed", metadata: ["error": "\(error)"])
    }
    shortenLog()
    let process = try DaemonProcess(
      launching: [program, "--config", configFile], output: logFile, environment: environment)
    do { try Self.keep("\(process.pid)", in: pidFile) } catch {
      // Only log the failure: containerd is running even without a pid file, and must be monitored.
      logger.warning("containerd.pid-not-kept", metadata: ["pid": "\(process.pid)", "error": "\(error)"])
    }
    logger.info("containerd.started", metadata: ["pid": "\(process.pid)", "socket": "\(socketPath)"])
    return process
  }

  /// containerd's state directory, normally on a tmpfs. Earlier versions of Warren kept it on disk. That old directory
  /// stays in use until no shim runs in it, for example after a reboot.
  private var stateDirectory: String {
    let onDisk = directory + "/state"
    guard let runDirectory else { return onDisk }
    let resolved = URL(filePath: onDisk).resolvingSymlinksInPath().path
    let isInUse = fileNames(in: "/proc").contains { process in
      (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\(process)/cwd"))?.isWithin(resolved) == true
    }
    return isInUse ? onDisk : runDirectory + "/state"
  }

  /// Makes `socketPath` a symbolic link into a tmpfs. containerd recreates its socket at each start, which would fail
  /// on a disk that has no free inodes.
  /// - Returns: the path on which containerd is to listen.
  private func linkSocket() -> String {
    guard let target = runDirectory.map(Self.socketPath(in:)) else { return socketPath }
    if (try? FileManager.default.destinationOfSymbolicLink(atPath: socketPath)) == target { return target }
    unlink(socketPath)
    return symlink(target, socketPath) == 0 ? target : socketPath
  }

  /// Writes the file only if its content differs, so that an unchanged file needs no room on a full disk.
  private static func keep(_ text: String, in path: String) throws {
    let data = Data(text.utf8)
    if FileManager.default.contents(atPath: path) != data { try data.write(to: URL(filePath: path), options: .atomic) }
  }

  /// If the log is too long, copies its end to a file with the suffix `.1`, and empties the log. The log is truncated
  /// rather than replaced, because containerd has it open.
  private func shortenLog() {
    var log = clinux_file()
    guard clinux_stat(logFile, &log), log.size > Self.mostLogBytes else { return }
    let source = open(logFile, O_RDONLY | O_CLOEXEC)
    let copy = open(logFile + ".1", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o640)
    var offset = off_t(log.size) - Self.mostLogBytes
    while sendfile(copy, source, &offset, Self.mostLogBytes) > 0 {}
    close(source)
    close(copy)
    // Truncate even if the copy failed on a full disk.
    truncate(logFile, 0)
  }

  /// Returns when containerd exits by itself. Stops containerd when the task is cancelled.
  private func watch(_ process: DaemonProcess) async throws {
    var isPIDKept = false
    do {
      while process.isRunning {
        shortenLog()
        // Write the pid file again, in case the disk was full at launch. A restarted daemon needs this file.
        if !isPIDKept { isPIDKept = (try? Self.keep("\(process.pid)", in: pidFile)) != nil }
        try await clock.tick(every: Self.watchInterval)
      }
      logger.warning("containerd.ended", metadata: ["pid": "\(process.pid)", "log": "\(logFile)"])
    } catch {
      await Task { await process.stop(within: Self.stopLimit) }.value
      unlink(pidFile)
      throw error
    }
  }

  /// Returns containerd's `config.toml` in format version 2, which containerd 1.6, 1.7 and 2.x all read. It disables
  /// the Kubernetes plugins and the snapshotters that need set-up. It also raises the shim timeout, because 5 s is too
  /// short on a busy machine, and containerd kills a container whose shim times out during startup.
  private func configuration(state: String, address: String) -> String {
    """
    # Written by Warren at each start.
    version = 2
    root = "\(directory)/root"
    state = "\(state)"
    disabled_plugins = [
      "io.containerd.grpc.v1.cri", "io.containerd.cri.v1.images", "io.containerd.cri.v1.runtime",
      "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.devmapper",
      "io.containerd.snapshotter.v1.zfs", "io.containerd.snapshotter.v1.blockfile", "io.containerd.tracing.processor.v1.otlp",
      "io.containerd.internal.v1.tracing", \(withoutPlugins.map { "\"\($0)\"," }.joined(separator: " "))
    ]

    [grpc]
    address = "\(address)"

    [timeouts]
    "io.containerd.timeout.shim.load" = "1m"

    [plugins."io.containerd.internal.v1.opt"]
    path = "\(directory)/opt"

    """
  }
}
