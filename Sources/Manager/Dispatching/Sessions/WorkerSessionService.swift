package import ClusterModel
package import GRPCCore
package import GRPCSupport
package import ManagerCore
import WarrenAPI
package import WarrenProto

/// The manager's implementation of the gRPC service `warren.v1.WorkerSessions`, for workers on other machines.
///
/// Serve it on a transport that authenticates peers and limits the size of messages (`RequestLimit.mostBytes`), and
/// behind the interceptor that turns errors into gRPC statuses.
package struct WorkerSessionService: Warren_V1_WorkerSessions.SimpleServiceProtocol {
  /// Returns the node that makes a call. Throws when the caller is not a worker.
  package typealias Identify = @Sendable (ServerContext) throws -> NodeID

  let dispatcher: @Sendable () throws -> Dispatcher
  let workers: ConnectedWorkers
  let managers: ManagerListFeed
  let timing: SessionTiming
  let clock: any Clock<Duration>
  let isCallerManager: @Sendable () -> Bool?
  let traffic: @Sendable () -> ConnectionTraffic?
  private let identify: Identify

  /// - Parameters:
  ///   - dispatcher: returns the current leadership's dispatcher; throws while this manager is not the leader.
  ///   - workers: the registry of connected workers, through which logs, commands and images are requested.
  ///   - managers: the feed of manager addresses. The caller must run it.
  ///   - clock: times the heartbeats.
  ///   - isCallerManager: whether the current call's certificate has the manager role; nil without a certificate.
  ///   - traffic: returns the traffic counter of the current call's connection.
  package init(
    dispatcher: @escaping @Sendable () throws -> Dispatcher, workers: ConnectedWorkers, managers: ManagerListFeed,
    timing: SessionTiming = SessionTiming(),
    clock: any Clock<Duration> = .continuous, isCallerManager: @escaping @Sendable () -> Bool? = { nil },
    traffic: @escaping @Sendable () -> ConnectionTraffic? = { nil }, identify: @escaping Identify
  ) {
    self.dispatcher = dispatcher
    self.workers = workers
    self.managers = managers
    self.timing = timing
    self.clock = clock
    self.isCallerManager = isCallerManager
    self.traffic = traffic
    self.identify = identify
  }

  package func session(
    request: RPCAsyncSequence<Warren_V1_WorkerMessage, any Error>, response: RPCWriter<Warren_V1_ManagerMessage>,
    context: ServerContext
  ) async throws {
    let peer = try identify(context)
    try await context.whileConnected { try await HostedSession(of: peer, at: self, response: response).run(request) }
  }

  package func operate(
    request: RPCAsyncSequence<Warren_V1_OperationOutput, any Error>, response: RPCWriter<Warren_V1_OperationInput>,
    context: ServerContext
  ) async throws {
    let peer = try identify(context)
    try await context.whileConnected {
      let source = SerialIterator<OperationOutputs.Source>(request.makeAsyncIterator())
      guard case .number(let number) = try await source.next()?.output else {
        throw WarrenError(.invalidArgument, "the call does not begin with the number of an operation; send it first")
      }
      let operation = try workers.claim(number, by: peer)
      defer { workers.ended(number, on: peer) }
      let (release, releasing) = AsyncStream<Never>.makeStream()
      operation.continuation.resume(returning: OperationOutputs(node: peer, source: source) { releasing.finish() })
      try await withThrowingTaskGroup(of: Bool.self) { group in
        defer { group.cancelAll() }
        group.addTask {
          try await operation.input(response)
          return false
        }
        group.addTask {
          for await _ in release {}
          return true
        }
        while let isOver = try await group.next(), !isOver {}
      }
    }
  }
}
