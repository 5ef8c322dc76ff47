import ClusterModel
import Dispatching
import NIOConcurrencyHelpers
import Worker

/// The session of a worker that is also a manager: in-process while this manager leads, otherwise over the network.
struct LocalFirstSession: ManagerSession {
  /// Returns this manager's dispatcher while it leads.
  let local: @Sendable () -> Dispatcher?
  /// Returns the other managers that this manager knows of.
  let others: @Sendable () -> [ManagerAddress]
  let network: NetworkSession
  /// The dispatcher of the open session; nil if the session goes over the network.
  private let current = NIOLockedValueBox<Dispatcher?>(nil)

  func open(_ node: ClusterNode) async throws -> AsyncThrowingStream<Assignment, any Error> {
    let dispatcher = local()
    current.withLockedValue { $0 = dispatcher }
    if let dispatcher { return try await dispatcher.openSession(node: node) }
    let others = others()
    if others.isEmpty, await !network.knowsManagers() {
      throw WarrenError(.unavailable, "this manager is not the leader, and no leader is known yet; retrying")
    }
    await network.begin(with: others)
    return try await network.open(node)
  }

  func update(_ node: ClusterNode) async throws {
    guard let dispatcher = current.withLockedValue({ $0 }) else { return try await network.update(node) }
    try await dispatcher.update(node: node)
  }

  func askForLeases(_ node: NodeID, _ requests: [LeaseRequest]) async throws -> [LeaseAnswer] {
    guard let dispatcher = local() else { return try await network.askForLeases(node, requests) }
    return try await dispatcher.answer(requests, of: node)
  }

  func report(_ node: NodeID, _ updates: [TaskStatusUpdate]) async throws {
    guard let dispatcher = current.withLockedValue({ $0 }) else { return try await network.report(node, updates) }
    try await dispatcher.report(node: node, updates)
  }

  func report(_ node: NodeID, backups: [BackupRecord]) async throws {
    guard let dispatcher = current.withLockedValue({ $0 }) else {
      return try await network.report(node, backups: backups)
    }
    try await dispatcher.reportBackups(backups, node)
  }
}
