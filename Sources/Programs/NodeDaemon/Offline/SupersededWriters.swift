import ClusterModel
import ClusterSecurity
import Logging
import RaftStorage
import Worker

/// Stops the tasks that have data on a superseded manager. The cluster has continued without that data, so these tasks
/// would serve old data, and accept writes that are then lost.
///
/// The daemon stops the tasks when it learns that the manager was superseded. After a crash, the next start or `leave`
/// stops them.
enum SupersededWriters {
  private static let patience = Duration.seconds(30)

  /// Stops the tasks before `daemon` runs, and again if `daemon` fails, which happens when the manager is superseded.
  static func stop(in directory: DataDirectory, logger: Logger, around daemon: () async throws -> Void) async throws {
    try await stop(in: directory, logger: logger)
    do { try await daemon() } catch {
      try await stop(in: directory, logger: logger)
      throw error
    }
  }

  /// Does nothing unless the directory has a `SupersededMark`. No agent may be running on the directory.
  static func stop(in directory: DataDirectory, logger: Logger) async throws {
    guard SupersededMark(directory.path).exists, let credentials = try directory.credentials() else { return }
    let configuration = try DaemonConfiguration(
      nodeID: credentials.identity.node, dataDirectory: directory.path, settings: try directory.settings() ?? .empty)
    guard configuration.runsContainers else { return }
    let lock = try DirectoryLock(path: "\(directory.path)/worker.lock", dataDirectory: directory.path)
    defer { lock.release() }
    let journal = try await WorkerNode.journal(configuration, logger: logger)
    defer { journal.close() }
    // An empty journal may mean that the journal was lost, so containerd is asked in that case too.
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
