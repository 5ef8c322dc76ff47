package import ClusterModel
package import ClusterStore
import Logging

/// The part of an operation that depends on its kind.
package protocol OperationPerformer: Sendable {
  /// Makes one attempt at the operation. Its last transaction sets the operation's step to `cleaningUp`.
  func perform(_ operation: ClusterOperation) async throws
  /// Deletes the data that the operation has discarded on the nodes. Called after both success and failure.
  func cleanUp(after id: OperationID) async throws
  /// Releases the operation's claims on stored objects. Called in the transaction that marks the operation finished.
  func release(_ operation: inout ClusterOperation, in transaction: inout StoreTransaction) throws
}

/// Carries out the stored operations while this manager leads, each in a task of its own.
///
/// When the leadership ends the tasks are cancelled without cleaning up. The next leader undoes the step that was under
/// way, and begins it again.
package struct OperationRunner: Sendable {
  let context: OperationContext
  let performer: any OperationPerformer
  let loops: LoopContext

  package init(context: OperationContext, performer: any OperationPerformer, loops: LoopContext) {
    self.context = context
    self.performer = performer
    self.loops = loops
  }

  /// Runs until cancelled.
  package func run() async {
    await withDiscardingTaskGroup { group in
      var begun: Set<OperationID> = []
      await context.store.follow([.operation]) { view in
        let unfinished = Set(view.operations.filter { !$0.isFinished }.map(\.id))
        for id in unfinished.subtracting(begun) { group.addTask { await carryOut(id) } }
        begun = unfinished
      }
      group.cancelAll()
    }
  }

  private func carryOut(_ id: OperationID) async {
    defer { context.activity.forget(id) }
    // Kept across retries, so that failed work is not repeated when only its cleanup needs another try.
    var failure: WarrenError?
    await LeaderLoop("run-operation", of: id.rawValue, in: loops, retryDelay: .seconds(1)).run {
      do {
        if failure == nil { failure = try await attempt(id) }
        try await context.update { try Operations.abandonAttempt(of: id, in: &$0) }
        try await performer.cleanUp(after: id)
        let isFinished = try await context.update {
          try Operations.finish(id, error: failure, in: &$0, release: performer.release)
        }
        return isFinished ? .done : .again(after: .zero)
      } catch {
        try Task.checkCancellation()
        _ = try? await context.update { try Operations.abandonAttempt(of: id, in: &$0) }
        throw error
      }
    }
    guard let operation = context.store.view.operation(id), let failure = operation.failure else { return }
    loops.logger.error(
      "operation.failed", metadata: ["operation": "\(operation.title)", "reason": "\(failure.message)"])
  }

  /// - Returns: why the operation cannot succeed; nil if it has done its work or was cancelled.
  /// - Throws: errors that are worth another attempt.
  private func attempt(_ id: OperationID) async throws -> WarrenError? {
    let operation = try await context.update { transaction in
      try Operations.abandonAttempt(of: id, in: &transaction)
      return transaction.view.operation(id)
    }
    guard let operation, operation.state == .running, operation.step != .cleaningUp else { return nil }
    do {
      try await withCancellation(when: { await cancellation(of: id) }) { try await performer.perform(operation) }
      return nil
    } catch {
      try Task.checkCancellation()
      if context.store.view.operation(id)?.state != .running { return nil }
      guard let error = error as? WarrenError else {
        return WarrenError(.internalError, "the \(operation.title) failed; see the leader's log", cause: error)
      }
      if operation.isRetried(after: error.code) { throw error }
      return error
    }
  }

  private func cancellation(of id: OperationID) async -> any Error {
    await context.wait(for: id) { $0.state != .running }
    return CancellationError()
  }
}

extension ClusterOperation {
  fileprivate func isRetried(after code: WarrenError.Code) -> Bool {
    switch kind {
    // An import cannot be retried, because its archive can be read only once.
    case .importVolume: false
    // These operations only write to the store. A full queue or disk is temporary there, so also retry
    // `resourceExhausted`.
    case .deleteStack, .pruneStack: [.unavailable, .conflict, .resourceExhausted].contains(code)
    default: [.unavailable, .conflict].contains(code)
    }
  }
}
