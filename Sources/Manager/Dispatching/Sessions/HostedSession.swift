import ClusterModel
import GRPCCore
import GRPCSupport
import ManagerCore
import NIOConcurrencyHelpers
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// The manager's side of one worker's gRPC session, from the first message until the stream closes.
struct HostedSession: Sendable {
  typealias Messages = RPCAsyncSequence<Warren_V1_WorkerMessage, any Error>

  private let dispatcher: Dispatcher
  private let service: WorkerSessionService
  private let peer: NodeID
  private let isManager: Bool?
  private let timing: SessionTiming
  private let traffic: ConnectionTraffic?
  private let response: RPCWriter<Warren_V1_ManagerMessage>
  private let gate: NIOLockedValueBox<SessionGate>

  init(of peer: NodeID, at service: WorkerSessionService, response: RPCWriter<Warren_V1_ManagerMessage>) throws {
    self.peer = peer
    self.response = response
    isManager = service.isCallerManager()
    traffic = service.traffic()
    dispatcher = try service.dispatcher()
    self.service = service
    timing = service.timing.forCluster(ofSize: dispatcher.store.view.nodes.count)
    gate = NIOLockedValueBox(SessionGate(peer: peer, timing: timing))
  }

  /// Runs the session until it ends.
  /// - Throws: the reason for the end, unless the worker ended the session.
  func run(_ messages: Messages) async throws {
    // Heartbeats start at once, so that a worker waiting for its registration knows that the manager is alive.
    try await firstToEnd(beat, watch, { try await converse(SerialIterator(messages.makeAsyncIterator())) })
  }

  private func beat() async throws {
    while true {
      try await response.write(.with { $0.heartbeat = .init() })
      try await service.clock.tick(every: timing.managerInterval)
    }
  }

  /// Throws if the worker is silent for too long. `beat()` cannot check that: it blocks if the worker stops reading.
  private func watch() async throws {
    while true {
      try await service.clock.tick(every: timing.managerInterval)
      try gate.withLockedValue { try $0.tick(receivedBytes: traffic?.receivedBytes ?? 0) }
    }
  }

  private func converse(_ messages: SerialIterator<Messages>) async throws {
    guard let first = try await messages.next(), case .open(let node) = try take(first) else {
      throw WarrenError(.invalidArgument, "the session of node \(peer) does not begin with open; send it first")
    }
    let session = service.workers.newSession()
    let assignments = try await dispatcher.admitSession(node: node, isHere: false, isManager: isManager) { [gate] in
      gate.withLockedValue { $0.silence }
    }
    try await response.write(
      .with {
        $0.opened.workerInterval = timing.workerInterval.wire
        $0.opened.managerInterval = timing.managerInterval.wire
        $0.opened.founder = dispatcher.store.view.cluster?.founder ?? 0
      })
    let (requests, queue) = AsyncStream<(SessionGate.Request, UInt64)>.makeStream()
    // Only the first two closures return on their own: when the worker's messages end, or the assignments end.
    try await firstToEnd(
      {
        while let message = try await messages.next() {
          // The queue stays short, because `SessionGate` limits the number of unanswered requests.
          if case .request(let request, let number) = try take(message) { queue.yield((request, number)) }
        }
      },
      {
        await dispatcher.sendState(of: peer)
        try await send(assignments)
      },
      { for await (request, number) in requests { try await answer(request, number) } },
      {
        defer { service.workers.disconnect(peer, session: session) }
        let operations = service.workers.connect(peer, session: session, outdatedReason: node.outdatedReason)
        for await message in operations { try await response.write(message) }
      },
      {
        try await service.managers.follow { list in
          try await response.write(.with { $0.managers.managers = list.map(\.wire) })
        }
      })
  }

  private func send(_ assignments: AsyncThrowingStream<Assignment, any Error>) async throws {
    for try await assignment in assignments {
      do {
        for part in try assignment.wire() { try await response.write(.with { $0.assignment = part }) }
      } catch  where Task.isCancelled {
        // Read on, because a cancelled read tells the dispatcher that the session is over. Otherwise it would learn
        // that only after `answer` has stopped waiting for the store.
      }
    }
  }

  private func take(_ message: Warren_V1_WorkerMessage) throws -> SessionGate.Action {
    try gate.withLockedValue { try $0.take(message) }
  }

  private func answer(_ request: SessionGate.Request, _ number: UInt64) async throws {
    var answer = Warren_V1_Answer.with { $0.number = number }
    do {
      switch request {
      case .update(let node): try await dispatcher.update(node: node, isHere: false)
      case .report(let updates, let backups):
        try await dispatcher.report(node: peer, updates)
        if !backups.isEmpty { try await dispatcher.reportBackups(backups, peer) }
      case .leases(let requests): answer.leases = try await dispatcher.answer(requests, of: peer).map(\.wire)
      case .invalid(let error): throw error
      }
    } catch {
      try Task.checkCancellation()
      answer.error = Warren_V1_SessionError(error)
    }
    gate.withLockedValue { $0.answered() }
    try await response.write(.with { $0.answer = answer })
  }
}
