import ClusterModel
import ClusterStore
import Logging

/// Carries out the stored operations while this manager leads, each in a task of its own.
///
/// When the leadership ends the tasks are only cancelled. The next leader undoes the step that was under way, and
/// begins it again.
struct OperationRunner: Sendable {
  let context: OperationContext
  let loops: LoopContext

  /// Until cancelled.
  func run() async {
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
    // Kept across retries, so that work which has failed is not begun again when only its cleanup has to be.
    var failure: WarrenError?
    await LeaderLoop("run-operation", of: id.rawValue, in: loops, retryDelay: .seconds(1)).run {
      do {
        if failure == nil { failure = try await attempt(id) }
        try await context.update { try $0.abandonAttempt(of: id) }
        try await context.settlePaths(of: id)
        try await context.collectGarbage(of: id)
        return try await context.update { try $0.finish(id, error: failure) } ? .done : .again(after: .zero)
      } catch {
        try Task.checkCancellation()
        _ = try? await context.update { try $0.abandonAttempt(of: id) }
        throw error
      }
    }
    guard let operation = context.store.view.operation(id), let failure = operation.failure else { return }
    loops.logger.error(
      "operation.failed", metadata: ["operation": "\(operation.title)", "reason": "\(failure.message)"])
  }

  /// - Returns: why the operation cannot succeed; nil when it has done its work, or was cancelled.
  /// - Throws: what is worth another attempt.
  private func attempt(_ id: OperationID) async throws -> WarrenError? {
    let operation = try await context.update { transaction in
      try transaction.abandonAttempt(of: id)
      return transaction.view.operation(id)
    }
    guard let operation, operation.state == .running, operation.step != .cleaningUp else { return nil }
    do {
      try await withCancellation(when: { await cancellation(of: id) }) { try await perform(operation) }
      return nil
    } catch {
      try Task.checkCancellation()
      if context.store.view.operation(id)?.state != .running { return nil }
      guard let error = error as? WarrenError else {
        return WarrenError(.internalError, "the \(operation.title) failed; see the leader's log", cause: error)
      }
      // A stack's steps only write to the store, where a full queue or disk passes.
      let isStacks = operation.kind == .deleteStack || operation.kind == .pruneStack
      if error.code == .unavailable || error.code == .conflict || isStacks && error.code == .resourceExhausted {
        throw error
      }
      return error
    }
  }

  private func perform(_ operation: ClusterOperation) async throws {
    switch operation.kind {
    case .moveVolume: try await VolumeMover(context: context, id: operation.id).moveVolume()
    case .drainNode: try await VolumeMover(context: context, id: operation.id).drainNode()
    case .exportVolume: try await ExportStop.hold(operation, context)
    case .deleteStack, .pruneStack: try await cleanUpStack(operation.id)
    case .restoreBackup:
      guard let request = operation.restore else {
        throw WarrenError(.dataLoss, "the restore has no subject; repeat it")
      }
      try await BackupRestorer(context: context, id: operation.id, request: request).run()
    case .failOver:
      guard let request = operation.failover else {
        throw WarrenError(.dataLoss, "the failover has no subject; repeat it")
      }
      try await FailoverRunner(context: context, id: operation.id, request: request).run()
    }
  }

  private func cancellation(of id: OperationID) async -> any Error {
    _ = await context.store.until([.operation]) {
      $0.operation(id)?.state != .running
    }
    return CancellationError()
  }

  private func cleanUpStack(_ id: OperationID) async throws {
    let cleanup = StackCleanup(id: id, isConnected: context.nodes.isConnected, now: context.store.now)
    while true {
      try Task.checkCancellation()
      let changes = context.store.watch(.matching(\.mayFreeResources)).changes
      defer { changes.finish() }
      switch try await context.update({ try cleanup.advance(in: &$0) }) {
      case .advanced: break
      case .waitsForStore: _ = try? await changes.nextBatch()
      case .waitsForNode: try await context.pause()
      case .done: return
      }
    }
  }
}

extension OperationContext {
  /// Deletes the directories that the operation has given up. One that stays is listed as an unknown volume.
  func collectGarbage(of id: OperationID) async throws {
    while let location = store.view.operation(id)?.garbage.first {
      while isReconnecting(location.node) { try await pause() }
      // An administrator may have adopted it meanwhile.
      let isKnown = store.view.knows(data: location.dataID, on: location.node)
      let result = isKnown ? .gone : await nodes.dispose(of: location, in: store.view)
      try Task.checkCancellation()
      try await update { transaction in
        guard var operation = transaction.view.operation(id) else { return }
        operation.garbage.removeAll { $0 == location }
        let volume = ObjectName(.volume, location.volume)
        if result == .trashed, operation.kind != .deleteStack {
          operation.findings.append(Finding(.kept, volume, on: location.node, text: location.note(on: result)))
        } else if result == .trashed, let index = operation.findings.firstIndex(where: { $0.object == volume }) {
          operation.findings[index].text += "; to undo that: warren volume undelete \(location.volume)"
        }
        if case .left = result {
          let advice =
            transaction.view.node(location.node) == nil
            ? "it is volumes/\(location.dataID) in that machine's data directory"
            : "if 'warren volume list' shows it as unknown, run: "
              + "warren volume delete --now \(location.dataID)\(VolumeCopy.idSuffix)"
          let text = "node \(location.node) may still have a copy of volume \(location.volume); \(advice)"
          operation.findings.append(Finding(.dataLeft, volume, on: location.node, text: text))
        }
        try transaction.put(operation)
      }
    }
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
