import ClusterModel
import FoundationEssentials
package import Logging

/// The containerd that this node uses: the system's instance if it answers, or else one that Warren starts itself.
///
/// Warren's own containerd runs in a separate session. It survives if the Warren daemon is killed, and the restarted
/// daemon adopts it. Containers belong to their shims, so they outlive both Warren and containerd. Under systemd,
/// Warren's unit needs `KillMode=process`.
package struct ContainerdDaemon: Sendable {
  package struct Configuration: Sendable {
    /// A socket to use unconditionally. With nil, `systemSocket` is tried first, and then Warren's own containerd.
    package var socketPath: String?
    package var systemSocket = "/run/containerd/containerd.sock"
    /// The directory for Warren's own containerd, and for the file that records which containerd this node uses.
    package var directory: String
    /// A tmpfs directory for the runtime state of Warren's own containerd, so that exec works in containers while the
    /// disk is full. If nil, the state is kept in `directory`.
    package var runDirectory: String?
    package var searchPath: [String]
    /// Further plugins to disable in Warren's own containerd, such as `io.containerd.snapshotter.v1.overlayfs`.
    package var withoutPlugins: [String] = []
    /// The clock for the pauses between restarts of Warren's own containerd.
    package var clock: any Clock<Duration> = .continuous

    package init(directory: String, searchPath: [String]) {
      self.directory = directory
      self.searchPath = searchPath
    }
  }

  /// Which containerd holds the node's containers.
  package enum Choice: String, Sendable { case system, own }

  package let socketPath: String
  package let choice: Choice
  private let own: OwnContainerd?

  /// Decides which containerd to use. The choice is permanent, because that containerd holds the node's containers.
  ///
  /// - Throws: `WarrenError` when no containerd is running and none can be started.
  package static func find(_ configuration: Configuration, logger: Logger) async throws -> ContainerdDaemon {
    if let socketPath = configuration.socketPath {
      return ContainerdDaemon(socketPath: socketPath, choice: .system, own: nil)
    }
    let note = configuration.directory + "/choice"
    let earlier = choice(in: configuration.directory)
    let system = ContainerdDaemon(socketPath: configuration.systemSocket, choice: .system, own: nil)
    let chosen: ContainerdDaemon
    switch earlier {
    // Keep the system's containerd even if it is down: it holds the containers. The worker reports an outage and waits.
    case .system: chosen = system
    case .own: chosen = try makeOwn(configuration, logger: logger)
    case nil:
      // Check that the socket exists first: the probe would wait for it to appear, and so delay the node's start.
      var useSystem = FileManager.default.fileExists(atPath: system.socketPath)
      if useSystem { useSystem = await ContainerdProbe.answers(system.socketPath, within: .seconds(3)) }
      chosen = useSystem ? system : try makeOwn(configuration, logger: logger)
      try FileManager.default.createDirectory(atPath: configuration.directory, withIntermediateDirectories: true)
      try Data(chosen.choice.rawValue.utf8).write(to: URL(filePath: note), options: .atomic)
    }
    logger.info("containerd.chosen", metadata: ["choice": "\(chosen.choice)", "socket": "\(chosen.socketPath)"])
    return chosen
  }

  /// The socket of Warren's own containerd; nil when the node uses the system's containerd, or has not chosen yet.
  package static func ownSocket(in directory: String) -> String? {
    choice(in: directory) == .own ? OwnContainerd.socketPath(in: directory) : nil
  }

  private static func choice(in directory: String) -> Choice? {
    fileText(directory + "/choice").flatMap(Choice.init)
  }

  private static func makeOwn(_ configuration: Configuration, logger: Logger) throws -> ContainerdDaemon {
    let own = try OwnContainerd(configuration, logger: logger)
    return ContainerdDaemon(socketPath: own.socketPath, choice: .own, own: own)
  }

  /// Keeps Warren's own containerd running until the task is cancelled. With the system's containerd, only waits.
  package func run() async throws {
    if let own { return await own.run() }
    for await _ in AsyncStream<Void>.makeStream().stream {}
  }
}
