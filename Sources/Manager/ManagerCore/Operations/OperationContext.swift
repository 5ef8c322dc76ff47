package import ClusterModel
package import ClusterStore

/// The dependencies that are needed to start and run operations. A context is valid for one leader term.
package struct OperationContext: Sendable {
  package let store: ClusterStore
  package let term: UInt64
  package let nodes: VolumeCopier
  package let activity: OperationActivity
  package let clock: any Clock<Duration>
  package let sealer: SecretSealer

  package init(
    store: ClusterStore, term: UInt64, nodes: VolumeCopier, activity: OperationActivity,
    clock: any Clock<Duration> = .continuous, sealer: SecretSealer = .unavailable
  ) {
    self.store = store
    self.term = term
    self.nodes = nodes
    self.activity = activity
    self.clock = clock
    self.sealer = sealer
  }

  package static let leaderLost = WarrenError(
    .unavailable, "the leader changed; the next one finishes or undoes the command; see: warren operation list")

  /// The polling interval for state that is not in the store: node sessions and the readers of exports.
  package static let pollInterval = Duration.milliseconds(100)

  /// Runs a transaction in this leadership's term, so it is refused if the leader was deposed.
  package func update<Result: Sendable>(_ body: (inout StoreTransaction) throws -> Result) async throws -> Result {
    try await store.update(in: term, body)
  }

  package func advance(_ id: OperationID, _ change: (inout ClusterOperation) -> Void) async throws {
    try await update { try $0.advance(id, change) }
  }

  /// Waits until the operation is finished or `isReady` returns true. Also returns on cancellation, or when the store
  /// closes.
  package func wait(for id: OperationID, untilFinishedOr isReady: (ClusterOperation) -> Bool = { _ in false }) async {
    _ = await store.until([.operation]) { view in
      view.operation(id).map { $0.isFinished || isReady($0) } ?? true
    }
  }

  /// Waits for the operation to end, and returns its findings.
  /// - Throws: unless the operation has succeeded.
  package func findings(of id: OperationID) async throws -> [Finding] {
    await wait(for: id)
    let operation = try store.view.findOperation(id.rawValue)
    guard operation.isFinished else { throw Self.leaderLost }
    try operation.requireSuccess()
    return operation.findings
  }

  /// - Throws: `failedPrecondition` if the node has no session.
  package func operations(on node: NodeID) throws(WarrenError) -> any NodeOperations {
    if let operations = try? nodes.operations(on: node, for: "") as? any NodeOperations { return operations }
    throw WarrenError(.failedPrecondition, "node \(node) is not connected; try again when it is back")
  }

  package func pause() async throws { try await clock.sleep(for: Self.pollInterval) }

  /// Whether the node has no session but is not marked as down. All nodes are in this state just after a leader change.
  package func isReconnecting(_ node: NodeID) -> Bool {
    !nodes.isConnected(node) && store.view.node(node)?.state == .ready
  }
}
