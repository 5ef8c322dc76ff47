import ClusterModel
import Logging
import WarrenAPI
import WarrenProto

/// Tells the leader that this machine is shutting down, and waits until traffic has moved away from this node's tasks.
/// Both waits are bounded, because the machine must be able to shut down even if no manager is reachable.
struct ShutdownAnnouncement {
  /// How long to wait for the leader's answer; long enough for an election.
  private static let answerTimeout = Duration.seconds(10)
  /// How long to wait for replacement tasks. After that, a task is stopped even though its replacement is not up.
  private static let handoverTimeout = Duration.seconds(30)

  let node: NodeID
  let connect: StopOnSignal.Connect
  let logger: Logger

  func run() async {
    do {
      var leaving = try await announce()
      logger.notice("shutdown.announced", metadata: ["leaving_tasks": "\(leaving)"])
      let deadline = ContinuousClock.now + Self.handoverTimeout
      while leaving > 0, ContinuousClock.now < deadline {
        try await Task.sleep(for: .seconds(1))
        leaving = try await announce()
      }
    } catch {
      logger.warning("shutdown.no-answer", metadata: ["error": "\(error)", "next": "the shutdown goes on"])
    }
  }

  /// - Returns: the number of tasks whose traffic is still moving to other nodes.
  private func announce() async throws -> UInt32 {
    let request = Warren_V1_UpdateNodeRequest.with {
      $0.id = node.rawValue
      $0.rebooting = true
    }
    let (answers, sink) = AsyncThrowingStream.makeStream(of: UInt32.self)
    // Use an unstructured task, so that a timeout need not wait for a DNS lookup, which cannot be cancelled.
    let call = Task { [connect] in
      do {
        try await connect { client in
          sink.yield(try await client.call { try await $0.updateNode(request) }.leavingTasks)
        }
      } catch {
        sink.finish(throwing: error)
      }
    }
    defer { call.cancel() }
    return try await withDeadline(Self.answerTimeout) {
      for try await leaving in answers { return leaving }
      throw CancellationError()
    }
  }
}
