import ClusterModel
import ClusterStore
import DataRules
import Dispatching
package import GRPCCore
import NIOConcurrencyHelpers
import Stacks
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  /// How long an attached client may be silent. A client that lost power or its network never closes the connection.
  private static let clientSilenceLimit = Duration.seconds(60)

  package func startRun(
    request: Warren_V1_StartRunRequest, context: ServerContext
  ) async throws -> Warren_V1_StartRunResponse {
    let isByAdministrator = AuthorizedCall.current?.deployer == nil
    let start = try RunStart(request, isByAdministrator: isByAdministrator, newID: ServiceID.random)
    let survey = await survey(for: start.declared, in: try await currentView())
    let newID = TaskID.random()
    let (id, findings) = try await store.update { transaction -> (TaskID, [Finding]) in
      if let record = try transaction.outcome(of: "StartRun", requestID: request.requestID) {
        return (TaskID(record.objectID), [])
      }
      let view = transaction.view
      let context = Deploy.Context(sealer: sealer, now: store.now(), survey: survey)
      let findings = try start.apply(as: newID, to: &transaction, context) { try view.findService($0) }
      try transaction.remember("StartRun", requestID: request.requestID, object: newID.rawValue)
      return (newID, findings)
    }
    guard let task = store.view.task(id) else {
      throw WarrenError(
        .notFound, "task \(id) was created for this request and has been removed since; see: warren events",
        reason: .deletedSince)
    }
    return .with {
      $0.task = task.answer(in: store.view)
      $0.findings = findings.map(\.wire)
    }
  }

  package func endRun(
    request: Warren_V1_EndRunRequest, context: ServerContext
  ) async throws -> Warren_V1_EndRunResponse {
    try await store.update { transaction in
      try RunEnd.endRun(
        try transaction.view.findTask(request.task), removing: request.remove,
        control: request.hasControl ? ServiceControl(wire: request.control) : nil, now: store.now(), in: &transaction)
    }
    return Warren_V1_EndRunResponse()
  }

  package func attachRun(
    request: RPCAsyncSequence<Warren_V1_ExecRequest, any Error>, response: RPCWriter<Warren_V1_ExecResponse>,
    context: ServerContext
  ) async throws {
    try await context.whileConnected {
      let requests = SerialIterator(over: request)
      guard case .start(let start) = try await requests.next()?.input else {
        throw WarrenError(.invalidArgument, "the call does not begin with start; it names the task; send it first")
      }
      let task = try await currentView().findTask(start.task)
      guard task.run?.isAttached == true, task.isMeantToRun, let nodeID = task.nodeID else {
        throw WarrenError(
          .failedPrecondition, "\(task.displayName) does not wait for a client; see: warren task inspect \(task.id)")
      }
      // When the server began to wait for the client's next message; nil while the command is not reading its input.
      let waitingSince = NIOLockedValueBox<ContinuousClock.Instant?>(nil)
      let input = AsyncStream<ExecInput> {
        defer { waitingSince.withLockedValue { $0 = nil } }
        while true {
          waitingSince.withLockedValue { $0 = .now }
          guard let message = try? await requests.next() else { return nil }
          if let input = try? ExecInput(wire: message) { return input }
        }
      }
      try await withCancellation(when: { try await Self.silence(since: waitingSince) }) {
        // A command without arguments attaches to the container's main process.
        var command = ExecCommand(arguments: [])
        if start.hasSize { command.size = TerminalSize(wire: start.size) }
        let node = try operations(on: nodeID, for: "the container of \(task.displayName)")
        for try await output in try await node.exec(in: task.id, command, input: input) {
          try await response.write(output.wire)
        }
      }
    }
  }

  private static func silence(since start: NIOLockedValueBox<ContinuousClock.Instant?>) async throws -> any Error {
    while start.withLockedValue({ $0.map { .now - $0 < clientSilenceLimit } ?? true }) {
      try await Task.sleep(for: .seconds(5))
    }
    return WarrenError(.unavailable, "the client was silent for a minute")
  }
}
