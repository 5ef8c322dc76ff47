import ClusterModel
import GRPCCore
import GRPCNIOTransportHTTP2Posix
import GRPCSupport
import NIOConcurrencyHelpers
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// The worker's side of one session with one manager, from connecting until the session ends.
final class ManagerLink: Sendable {
  typealias Stub = Warren_V1_WorkerSessions.Client<HTTP2ClientTransport.Posix>
  typealias Assignments = AsyncThrowingStream<Assignment, any Error>

  private struct State {
    var pulse = LinkPulse()
    var assembly = AssignmentAssembly()
    var isOpen = false
    var founder: UInt64 = 0
    var opening: CheckedContinuation<Void, any Error>?
    var end: (any Error)?
    var lastNumber: UInt64 = 0
    /// Requests that are not answered yet.
    var waiting: [UInt64: CheckedContinuation<Warren_V1_Answer, any Error>] = [:]
    /// The operations that the manager has not ended yet.
    var operations: [UInt64: AsyncStream<Never>.Continuation] = [:]
    /// The operations that cannot be resumed, and so would have to restart from the beginning in another session.
    var unresumable: Set<UInt64> = []
    var wasTooSlow = false
    var traffic: ConnectionTraffic?
    var client: GRPCClient<HTTP2ClientTransport.Posix>?
  }

  let address: String
  var isOver: Bool { state.withLockedValue { $0.end != nil } }
  /// Whether the session ended because the manager was forwarding it to a leader that has since lost its leadership.
  var hasLostItsLeader: Bool { state.withLockedValue { ($0.end as? WarrenError)?.reason == .leaderChanged } }
  /// The manager's `Cluster.founder`, known once the session is open. It identifies the manager's Raft group, and
  /// increases when a cluster recovery forms a new group.
  var founder: UInt64 { state.withLockedValue { $0.founder } }
  var silence: Duration { state.withLockedValue { $0.pulse.silence } }
  /// The reason why the session ended; nil while it lasts.
  var failure: (any Error)? { state.withLockedValue { $0.end } }
  /// Whether the session ended by a timeout; nil when no connection was made.
  var wasTooSlow: Bool? { state.withLockedValue { $0.traffic?.receivedBytes == nil ? nil : $0.wasTooSlow } }
  /// The stream of assignments, for one reader. The session ends when that reader stops.
  let assignments: Assignments
  private let assignmentSink: Assignments.Continuation
  private let outgoing: AsyncStream<Warren_V1_WorkerMessage>
  private let outgoingSink: AsyncStream<Warren_V1_WorkerMessage>.Continuation
  private let clock: any Clock<Duration>
  private let operations: OperationServer
  private let learned: @Sendable ([ManagerAddress]) async -> Void
  private let state = NIOLockedValueBox(State())

  /// - Parameter learned: called with each list of managers that arrives.
  init(
    to address: String, as node: ClusterNode, operations: OperationServer, clock: any Clock<Duration>,
    hasAlternative: Bool, learned: @escaping @Sendable ([ManagerAddress]) async -> Void
  ) {
    self.address = address
    self.operations = operations
    self.clock = clock
    self.learned = learned
    (assignments, assignmentSink) = Assignments.makeStream()
    (outgoing, outgoingSink) = AsyncStream.makeStream()
    outgoingSink.yield(.with { $0.open.node = node.wire })
    state.withLockedValue { $0.pulse.hasAlternative = hasAlternative }
  }

  /// Runs the session until it ends or the task is cancelled.
  func run(_ dial: @escaping NetworkSession.Dial) async {
    do {
      let connection = try dial(address, .session)
      state.withLockedValue { $0.traffic = connection.traffic }
      let client = GRPCClient(transport: connection.transport)
      state.withLockedValue { $0.client = client }
      defer { state.withLockedValue { $0.client = nil } }
      try await client.whileConnected {
        try await withThrowingTaskGroup(of: Void.self) { group in
          group.addTask { try await self.converse(Stub(wrapping: client), connection, dial) }
          group.addTask { try await self.watch() }
          // Mark the session as ended now. The other child task may take long to close a connection to a dead manager.
          do { try await group.next() } catch { end(error) }
          end(nil)
          // Throwing cancels the other child task and the connection. The ended session needs no more answers.
          throw CancellationError()
        }
      }
    } catch {
      end(error)
    }
  }

  private func converse(
    _ stub: Stub, _ connection: ManagerConnection, _ dial: @escaping NetworkSession.Dial
  ) async throws {
    do {
      try await stub.session { [outgoing] writer in
        for await message in outgoing { try await writer.write(message) }
      } onResponse: { response in
        try await withThrowingDiscardingTaskGroup { group in
          for try await message in response.messages {
            guard let (start, over) = try await self.take(message) else { continue }
            group.addTask {
              // Call `end` directly: an error thrown by this child task would not wake the loop that reads messages.
              do { try await self.perform(start, over: over, stub, dial) } catch { self.end(error) }
            }
          }
          group.cancelAll()
        }
      }
    } catch let error as RPCError {
      // gRPC hides the cause of a failed handshake, such as a wrong clock, so ask the connection for the cause.
      if error.code == .unavailable, let failure = connection.failure() {
        throw WarrenError(.unavailable, failure.message)
      }
      throw WarrenError(error)
    }
  }

  private func perform(
    _ start: Warren_V1_OperationStart, over: AsyncStream<Never>, _ stub: Stub, _ dial: NetworkSession.Dial
  ) async throws {
    switch start.request {
    case .importVolume, .loadImages, .syncFiles, .copyTo, .exportVolume, .exportImage, .copyFrom, .exec:
      // Use a separate connection for archives and commands. On a slow link they would delay the session's heartbeats
      // too much, and their calls may end with an HTTP/2 stream reset.
      let client = GRPCClient(transport: try dial(address, .call).transport)
      try await client.whileConnected { try await operations.perform(start, over: over, Stub(wrapping: client)) }
    default: try await operations.perform(start, over: over, stub)
    }
  }

  private func watch() async throws {
    while true {
      try await clock.sleep(for: state.withLockedValue { $0.pulse.interval })
      let beat = state.withLockedValue { state in
        state.pulse.tick(receivedBytes: state.traffic?.receivedBytes, hasOperations: !state.unresumable.isEmpty)
      }
      switch beat {
      case .nothing: continue
      case .heartbeat: outgoingSink.yield(.with { $0.heartbeat = .init() })
      case .lost(let why):
        state.withLockedValue { $0.wasTooSlow = true }
        throw WarrenError(.unavailable, "the manager at \(address) is gone; \(why); another is tried")
      }
    }
  }
}

extension ManagerLink {
  /// Handles a message from the manager. If it starts an operation, returns the request and a stream that finishes when
  /// the manager declares the operation over.
  private func take(_ message: Warren_V1_ManagerMessage) async throws -> (Warren_V1_OperationStart, AsyncStream<Never>)?
  {
    state.withLockedValue { $0.pulse.heard() }
    switch message.message {
    case .opened(let opened): wasOpened(opened)
    case .assignment(let part): if let assignment = try assembled(part) { assignmentSink.yield(assignment) }
    case .answer(let answer):
      answered(answer.number, answer.hasError ? .failure(WarrenError(wire: answer.error)) : .success(answer))
    case .managers(let list):
      if !list.managers.isEmpty { state.withLockedValue { $0.pulse.hasAlternative = list.managers.count > 1 } }
      await learned(list.managers.map { ManagerAddress(wire: $0) })
    case .operation(let start):
      let (over, sink) = AsyncStream<Never>.makeStream()
      state.withLockedValue { state in
        state.operations[start.number] = sink
        // Do not mark a log stream as unresumable, because the client resumes it by itself.
        if case .logs = start.request { return }
        state.unresumable.insert(start.number)
      }
      return (start, over)
    case .over(let operation):
      state.withLockedValue { _ = $0.unresumable.remove(operation.number) }
      state.withLockedValue { $0.operations.removeValue(forKey: operation.number) }?.finish()
    // An unknown message, from a later version, counts as a heartbeat.
    case .heartbeat, nil: break
    }
    return nil
  }

  private func wasOpened(_ opened: Warren_V1_SessionOpened) {
    let opening = state.withLockedValue { state in
      state.pulse.opened(
        workerInterval: Duration(wire: opened.workerInterval), managerInterval: Duration(wire: opened.managerInterval))
      state.isOpen = true
      state.founder = opened.founder
      return state.opening.take()
    }
    opening?.resume()
  }

  private func assembled(_ part: Warren_V1_AssignmentPart) throws -> Assignment? {
    try state.withLockedValue { try $0.assembly.add(part) }
  }

  private func answered(_ number: UInt64, _ result: Result<Warren_V1_Answer, any Error>) {
    let continuation = state.withLockedValue { $0.waiting.removeValue(forKey: number) }
    continuation?.resume(with: result)
  }

  /// Waits until the manager has registered the node.
  /// - Throws: the session's error, if the session ends before that.
  func opened() async throws {
    try await withCheckedThrowingContinuation { continuation in
      let known: Result<Void, any Error>? = state.withLockedValue { state in
        if let end = state.end { return .failure(end) }
        if state.isOpen { return .success(()) }
        state.opening = continuation
        return nil
      }
      if let known { continuation.resume(with: known) }
    }
  }

  /// Asks the manager for the pin (fingerprint) of the cluster's certificate authority. Nil if there is no answer.
  func authority() async -> String? {
    guard let client = state.withLockedValue({ $0.client }) else { return nil }
    var options = CallOptions.defaults
    options.timeout = .seconds(10)
    return try? await Warren_V1_WarrenAPI.Client(wrapping: client).getClusterInfo(.init(), options: options).authority
  }

  /// Sends a request, and waits for the manager's answer.
  /// - Parameter message: builds the message from the request's number.
  @discardableResult
  func request(_ message: @Sendable (UInt64) -> Warren_V1_WorkerMessage) async throws -> Warren_V1_Answer {
    let number = state.withLockedValue { state in
      state.lastNumber += 1
      return state.lastNumber
    }
    return try await withTaskCancellationHandler {
      try await withCheckedThrowingContinuation { continuation in
        let end = state.withLockedValue { state in
          if state.end == nil { state.waiting[number] = continuation }
          return state.end
        }
        if let end { return continuation.resume(throwing: end) }
        if Task.isCancelled { return answered(number, .failure(CancellationError())) }
        outgoingSink.yield(message(number))
      }
    } onCancel: {
      answered(number, .failure(CancellationError()))
    }
  }

  /// Ends the session, and fails all pending requests. Only the first call's reason is kept.
  func end(_ reason: (any Error)?) {
    let reason = reason ?? WarrenError(.unavailable, "the manager at \(address) ended the session; another is tried")
    let ended = state.withLockedValue { state -> State in
      if state.end != nil { return State() }
      let ended = state
      state.end = reason
      (state.opening, state.waiting, state.operations) = (nil, [:], [:])
      return ended
    }
    ended.opening?.resume(throwing: reason)
    for continuation in ended.waiting.values { continuation.resume(throwing: reason) }
    assignmentSink.finish(throwing: reason)
    outgoingSink.finish()
  }

  /// Cancels `task`, which runs the session, when the reader of its assignments stops.
  func endsWithItsReader(_ task: Task<Void, Never>) { assignmentSink.onTermination = { _ in task.cancel() } }
}
