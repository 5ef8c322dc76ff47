package import ClusterModel
import NIOConcurrencyHelpers
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

/// The workers that have a session with this manager. The manager uses these sessions to start operations on the
/// workers.
package final class ConnectedWorkers: Sendable {
  package typealias Messages = AsyncStream<Warren_V1_ManagerMessage>

  private let table = NIOLockedValueBox(OperationTable())

  package init() {}

  /// Returns the node's operations, or nil if the node has no session with this manager.
  package func operations(on node: NodeID) -> (any NodeOperations)? {
    table.withLockedValue { $0.hasSession(node) } ? RemoteNode(node: node, workers: self) : nil
  }

  /// Returns the number for a new session. If a node has two sessions, the one with the higher number wins.
  package func newSession() -> UInt64 { table.withLockedValue { $0.nextNumber() } }

  /// Registers a session, and returns the messages to send over it. Call `disconnect` when the session ends.
  /// - Parameter outdatedReason: `ClusterNode.outdatedReason` of the node as it has announced itself.
  package func connect(_ node: NodeID, session: UInt64, outdatedReason: String? = nil) -> Messages {
    let (messages, sink) = Messages.makeStream()
    let failed = table.withLockedValue { $0.connect(node, session: session, sink, outdatedReason: outdatedReason) }
    guard let failed else {
      sink.finish()
      return messages
    }
    for continuation in failed { continuation.resume(throwing: Self.lost(node)) }
    return messages
  }

  /// Ends a session. Calling this from the session's cancellation handler, such as `onTermination`, could deadlock.
  /// That handler holds the Swift task's lock and would then take the table's lock, whereas yielding a message takes
  /// the two locks in the opposite order.
  package func disconnect(_ node: NodeID, session: UInt64) {
    let failed = table.withLockedValue { $0.disconnect(node, session: session) }
    for continuation in failed { continuation.resume(throwing: Self.lost(node)) }
  }

  /// Asks the node to start an operation, and returns the operation's outputs as soon as it has started.
  /// - Parameter input: sends the operation's input, if it has any.
  func begin(
    _ request: Warren_V1_OperationStart.OneOf_Request, on node: NodeID, login: RegistryLogin? = nil,
    input: @escaping OperationTable.Input = { _ in }
  ) async throws -> OperationOutputs {
    let number = table.withLockedValue { $0.nextNumber() }
    let outputs = try await withTaskCancellationHandler {
      try await withCheckedThrowingContinuation { continuation in
        let start = Warren_V1_OperationStart.with {
          $0.number = number
          $0.request = request
          if let login { $0.login = login.wire }
        }
        let refusal = table.withLockedValue {
          $0.begin(start, on: node, OperationTable.Waiting(node: node, input: input, continuation: continuation))
        }
        if let refusal { return continuation.resume(throwing: refusal) }
        if Task.isCancelled { giveUp(number) }
      }
    } onCancel: {
      giveUp(number)
    }
    try await outputs.started()
    return outputs
  }

  private func giveUp(_ number: UInt64) {
    guard let waiting = table.withLockedValue({ $0.claim(number) }) else { return }
    ended(number, on: waiting.node)
    waiting.continuation.resume(throwing: CancellationError())
  }

  /// Returns the waiting caller of the numbered operation, when the node calls back to run that operation.
  /// - Throws: `notFound` if no caller waits for the operation, or it belongs to another node.
  package func claim(_ number: UInt64, by node: NodeID) throws(WarrenError) -> OperationTable.Waiting {
    if let waiting = table.withLockedValue({ $0.claim(number, by: node) }) { return waiting }
    throw WarrenError(.notFound, "operation \(number) of node \(node) has no caller; it disconnected; end it")
  }

  /// Tells the worker that the operation's output is no longer needed.
  package func ended(_ number: UInt64, on node: NodeID) { table.withLockedValue { $0.ended(number, on: node) } }

  package static func lost(_ node: NodeID) -> WarrenError {
    WarrenError(
      .unavailable,
      "the connection to node \(node) was lost in the middle; what was asked for is not complete; try again")
  }
}
