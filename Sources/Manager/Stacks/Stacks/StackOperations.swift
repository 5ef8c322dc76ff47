package import ClusterModel
package import ClusterStore
import Ingress
package import ManagerCore

/// Starts, runs and ends the deletions and prunes of stacks. `StackCleanup` decides their steps.
package enum StackOperations {
  /// - Parameters:
  ///   - volumes: how to dispose of the stack's volumes; nil keeps them.
  ///   - downAt: the time of a `compose down`, after which the stack remembers its services. Nil forgets them.
  /// - Returns: the id of the new deletion, or of the one that is already under way.
  package static func startDeletion(
    of name: String, volumes: ClusterVolume.Disposal? = nil, downAt: Timestamp? = nil,
    in transaction: inout StoreTransaction
  ) throws -> OperationID {
    let isDown = downAt != nil && volumes == nil
    if var running = transaction.view.unfinishedOperation(.deleteStack, of: name) {
      if volumes != nil, case .deleteStack(let services, nil, _) = running.work {
        // The running deletion may already have passed the step for volumes, so restart it from the first step.
        running.work = .deleteStack(services: services, volumes: volumes, .waiting)
        running.findings.removeAll { $0.object.kind == .volume }
        try transaction.put(running)
      }
      if !isDown { try DownServices.forget(ofStack: name, in: &transaction) { _ in true } }
      return running.id
    }
    try StackRecords.syncStack(name, in: &transaction)
    if let downAt, isDown {
      try DownServices.remember(transaction.view.services(ofStack: name), now: downAt, in: &transaction)
    } else {
      try DownServices.forget(ofStack: name, in: &transaction) { _ in true }
    }
    var stack = try transaction.view.findStack(name)
    if name == IngressProxy.stack { try IngressRules.setIngress(nil, in: &transaction) }
    stack.deleting = true
    try transaction.put(stack)
    let operation = ClusterOperation(id: .random(), .deleteStack(services: [], volumes: volumes), subject: name)
    return try Operations.start(operation, in: &transaction)
  }

  package static func endDeletion(_ operation: ClusterOperation, in transaction: inout StoreTransaction) throws {
    guard operation.kind == .deleteStack, var stack = transaction.view.stack(operation.subject) else { return }
    stack.deleting = false
    try transaction.put(stack)
    try StackRecords.syncStack(stack.name, in: &transaction)
  }

  package static func run(_ id: OperationID, _ context: OperationContext) async throws {
    let cleanup = StackCleanup(id: id, isConnected: context.nodes.isConnected, now: context.store.now)
    while true {
      try Task.checkCancellation()
      let changes = context.store.watch(.matching { $0.mayFreeResources }).changes
      defer { changes.finish() }
      switch try await context.update({ try cleanup.advance(in: &$0) }) {
      case .advanced: break
      case .waitsForStore: _ = try? await changes.nextBatch()
      case .waitsForNode: try await context.pause()
      case .done: return
      }
    }
  }

  /// - Returns: the id of the operation that deletes the ingress proxy's stack, or nil if nothing is left to delete.
  package static func disableIngress(in transaction: inout StoreTransaction) throws -> OperationID? {
    if transaction.view.ingressProxy != nil { return try startDeletion(of: IngressProxy.stack, in: &transaction) }
    try IngressRules.setIngress(nil, in: &transaction)
    return transaction.view.unfinishedOperation(.deleteStack, of: IngressProxy.stack)?.id
  }
}

extension StoreChange {
  fileprivate var mayFreeResources: Bool {
    switch self {
    case .service, .volume: true
    case .task(let old, let new):
      old?.desiredState != new?.desiredState || old?.status.state.isTerminal != new?.status.state.isTerminal
    default: false
    }
  }
}
