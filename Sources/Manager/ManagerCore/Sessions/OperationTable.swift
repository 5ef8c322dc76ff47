import ClusterModel
package import GRPCCore
import SwiftProtobuf
package import WarrenProto

/// Which workers have a session, and which operations they were told to start.
package struct OperationTable {
  package typealias Input = @Sendable (RPCWriter<Warren_V1_OperationInput>) async throws -> Void
  package typealias Continuation = CheckedContinuation<OperationOutputs, any Error>

  /// An operation that the manager has requested from a worker, until the worker calls back to run it.
  package struct Waiting {
    var node: NodeID
    package var input: Input
    package var continuation: Continuation
  }

  private struct Session {
    var number: UInt64
    var sink: ConnectedWorkers.Messages.Continuation
    var outdatedReason: String?
    var operations: [UInt64: OperationKind] = [:]
  }

  private var sessions: [NodeID: Session] = [:]
  private var waiting: [UInt64: Waiting] = [:]
  private var lastNumber: UInt64 = 0

  mutating func nextNumber() -> UInt64 {
    lastNumber += 1
    return lastNumber
  }

  func hasSession(_ node: NodeID) -> Bool { sessions[node] != nil }

  /// Registers a session. Returns the callers that were still waiting on the node's previous session, or nil if the
  /// node already has a newer session.
  mutating func connect(
    _ node: NodeID, session: UInt64, _ sink: ConnectedWorkers.Messages.Continuation, outdatedReason: String? = nil
  ) -> [Continuation]? {
    let former = sessions[node]
    if let former, former.number > session { return nil }
    sessions[node] = Session(number: session, sink: sink, outdatedReason: outdatedReason)
    return former.map { removeWaiting(of: $0) } ?? []
  }

  mutating func disconnect(_ node: NodeID, session: UInt64) -> [Continuation] {
    guard let ended = sessions[node], ended.number == session else { return [] }
    sessions[node] = nil
    return removeWaiting(of: ended)
  }

  private mutating func removeWaiting(of session: Session) -> [Continuation] {
    session.operations.keys.compactMap { waiting.removeValue(forKey: $0)?.continuation }
  }

  /// Tells the node to start an operation. Returns an error if it cannot start.
  mutating func begin(_ start: Warren_V1_OperationStart, on node: NodeID, _ operation: Waiting) -> WarrenError? {
    guard let session = sessions[node] else { return ConnectedWorkers.lost(node) }
    if let reason = session.outdatedReason, start.request?.isSafeOnOutdatedNode != true {
      return WarrenError(.failedPrecondition, reason)
    }
    let kind = OperationKind(start.request)
    if session.operations.values.count(where: { $0 == kind }) >= kind.limit {
      return WarrenError(
        .resourceExhausted,
        "node \(node) already has \(kind.limit) \(kind.plural), which is its limit; end some, or try again later")
    }
    sessions[node]?.operations[start.number] = kind
    waiting[start.number] = operation
    session.sink.yield(.with { $0.operation = start })
    return nil
  }

  mutating func claim(_ number: UInt64) -> Waiting? { waiting.removeValue(forKey: number) }

  mutating func claim(_ number: UInt64, by node: NodeID) -> Waiting? {
    waiting[number]?.node == node ? claim(number) : nil
  }

  mutating func ended(_ number: UInt64, on node: NodeID) {
    guard sessions[node]?.operations.removeValue(forKey: number) != nil else { return }
    sessions[node]?.sink.yield(.with { $0.over.number = number })
  }
}
