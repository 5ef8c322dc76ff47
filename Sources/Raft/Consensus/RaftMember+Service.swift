package import ClusterModel
import Dispatch
import Logging
import NIOConcurrencyHelpers
import Raft
import RaftStorage
import ServiceLifecycle

extension RaftMember: Service {
  /// Waits for shutdown, transfers leadership, then closes the log. This service must outlive everything that proposes,
  /// and the transport must outlive this service.
  /// - Throws: the error with which the log failed; the process must exit then.
  package func run() async throws {
    try await withTaskCancellationOrGracefulShutdownHandler {
      try await withCheckedThrowingContinuation { continuation in
        let end: (error: WarrenError, failed: Bool)? = state.withLockedValue { state in
          if let end = state.end { return (end, state.failed) }
          if state.isLeaving { return (Self.isLeaving, false) }
          state.runner = continuation
          return nil
        }
        if let end { continuation.resume(with: end.failed ? .failure(end.error) : .success(())) }
      }
    } onCancelOrGracefulShutdown: {
      self.beginToLeave()
    }
    await leave()
    try await close()
  }

  /// Stops the member immediately and permanently, and makes `run()` throw `reason`.
  package func withdraw(because reason: WarrenError) {
    logger.critical("log.withdrawn", metadata: ["reason": "\(reason)"])
    end(with: reason, failed: true)
  }

  private func beginToLeave() {
    change { state in
      state.isLeaving = true
      handOver(&state)
      if let runner = state.runner { state.answers.append { runner.resume() } }
      state.runner = nil
    }
  }

  /// Waits until this member is no longer the leader, for at most `handOverTicks`.
  func leave() async {
    await withCheckedContinuation { continuation in
      change { state in
        if state.end != nil || !state.isTicking || !state.node.isLeader {
          return state.answers.append { continuation.resume() }
        }
        state.leavers.append((continuation, state.now + UInt64(timing.handOverTicks)))
      }
    }
  }

  /// Fails all pending requests and closes the database, after any write in progress has finished. Idempotent.
  package func close() async throws {
    end(with: Self.isLeaving, failed: false)
    try await writeThread.perform { try self.storage.close() }
  }
}
