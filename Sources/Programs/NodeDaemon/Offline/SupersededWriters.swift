import ClusterModel
import ClusterSecurity
import Logging
import RaftStorage
import Worker

/// Stops the tasks that mount data on a superseded manager, meaning that the cluster was recovered or restored without
/// it. These tasks would otherwise serve stale data and accept writes that the cluster never sees.
///
/// The daemon stops the tasks as soon as it learns that it was superseded. If it crashes first, the next `warren start`
/// or `warren leave` stops them.
enum SupersededWriters {
  private static let patience = Duration.seconds(30)

  /// Runs `daemon`, and stops the tasks both beforehand and if `daemon` throws. A superseded daemon ends by throwing.
  static func stop(in directory: DataDirectory, logger: Logger, around daemon: () async throws -> Void) async throws {
    try await stop(in: directory, logger: logger)
    do { try await daemon() } catch {
      try await stop(in: directory, logger: logger)
      throw error
    }
  }

  /// Stops the tasks if the directory has a `SupersededMark`. The node's agent must not be running.
  static func stop(in directory: DataDirectory, logger: Logger) async throws {
    guard SupersededMark(directory.path).exists, let credentials = try directory.credentials() else { return }
    let configuration = try DaemonConfiguration(
      nodeID: credentials.identity.node, dataDirectory: directory.path, settings: try directory.settings() ?? .empty)
    guard configuration.runsContainers else { return }
    let lock = try DirectoryLock(path: "\(directory.path)/worker.lock", dataDirectory: directory.path)
    defer { lock.release() }
    let journal = try await WorkerNode.journal(configuration, logger: logger)
    defer { journal.close() }
    // An empty journal may be a lost journal, so in that case too, look for the tasks in containerd.
    let records = try await journal.load()
    guard records.isEmpty || records.contains(where: \.mountsData) else { return }
    do {
      let node = try await WorkerNode.offline(configuration, credentials, bridge: nil, journal: journal, logger: logger)
      try await node.removeDataTasks(patience: patience)
    } catch {
      let reason = error is DeadlineExceeded ? "containerd does not answer" : WarrenError.message(of: error)
      throw WarrenError(
        .failedPrecondition,
        "this manager was replaced, and its tasks with data may still run (\(reason)); "
          + "see 'warren doctor', then repeat the command")
    }
  }
}
