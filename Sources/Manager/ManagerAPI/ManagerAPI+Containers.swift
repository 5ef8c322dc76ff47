import ClusterModel
import ClusterStore
import FoundationEssentials
package import GRPCCore
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func copyFromTask(
    request: Warren_V1_CopyFromTaskRequest, response: RPCWriter<Warren_V1_CopyFromTaskResponse>, context: ServerContext
  ) async throws {
    try await requireData(at: request.path, of: request.task, isSource: true)
    try await onNode(of: request.task, naming: request.path, context) { node, task in
      try await node.copy(CopySource(wire: request), from: task) { piece in
        try await response.write(.with { $0.chunk = Data(piece) })
      }
    }
  }

  package func copyToTask(
    request: RPCAsyncSequence<Warren_V1_CopyToTaskRequest, any Error>, context: ServerContext
  ) async throws -> Warren_V1_CopyToTaskResponse {
    let requests = SerialIterator(over: request)
    guard case .start(let start) = try await requests.next()?.input else {
      throw WarrenError(.invalidArgument, "the call does not begin with start; it names the destination; send it first")
    }
    let archive: ArchiveSource = { write in
      while true {
        switch try await requests.next()?.input {
        case .chunk(let bytes): try await write(Array(bytes))
        case .end(true): return
        default: throw WarrenError(.invalidArgument, "the archive was cut off; the copy is incomplete; copy again")
        }
      }
    }
    try await requireData(at: start.path, of: start.task, isSource: false)
    try await onNode(of: start.task, naming: start.path + start.sourceName, context) { node, task in
      try await node.copy(archive, to: CopyDestination(wire: start), in: task)
    }
    return Warren_V1_CopyToTaskResponse()
  }

  package func listProcesses(
    request: Warren_V1_ListProcessesRequest, context: ServerContext
  ) async throws -> Warren_V1_ListProcessesResponse {
    try await onNode(of: request.task, context) { node, task in
      let processes = try await node.processes(of: task).map { $0.wire(in: task) }
      return .with { $0.processes = processes }
    }
  }

  package func signalTask(
    request: Warren_V1_SignalTaskRequest, context: ServerContext
  ) async throws -> Warren_V1_SignalTaskResponse {
    try await onNode(of: request.task, naming: request.signal, context) {
      try await $0.send(signal: request.signal, to: $1)
    }
    return Warren_V1_SignalTaskResponse()
  }

  /// Refuses a copy that would miss the data of a run. A run that has ended no longer holds its volumes.
  private func requireData(at path: String, of id: String, isSource: Bool) async throws {
    let view = try await currentView()
    let task = try view.findTask(id)
    guard task.run != nil, task.status.state.isTerminal else { return }
    let path = "/\(path)".normalisedPath
    if let target = task.status.anonymousVolumes.first(where: { isSource ? path.overlaps(path: $0) : path.isWithin($0) }
    ) {
      throw WarrenError(
        .failedPrecondition,
        "nothing was copied; the anonymous volume at \(target) went to the trash when \(task.displayName) ended; "
          + "see: warren volume list --deleted")
    }
    let lost = (task.volumes + task.paths).first { binding in
      guard let record = view.volume(binding.volumeID), !binding.isSealed else { return true }
      return record.dataID != binding.dataID || record.transfer != nil || record.disposal != nil
    }
    guard let lost else { return }
    throw WarrenError(
      .failedPrecondition,
      "nothing was copied; \(task.displayName) has ended, and can no longer mount \(lost.target); "
        + "copy from a container of 'warren docker create'")
  }

  /// Runs `body` with the operations of the task's node. Checking the task's state is left to that node, which sees
  /// state changes before the manager does.
  /// - Parameter text: the request's path or signal. Its size is limited, since a large message would end the session.
  private func onNode<Result: Sendable>(
    of id: String, naming text: String = "", _ context: ServerContext,
    _ body: @escaping @Sendable (any NodeOperations, TaskID) async throws -> Result
  ) async throws -> Result {
    if text.utf8.count > 8192 { throw WarrenError(.invalidArgument, "the path or signal is too long; check it") }
    let task = try await currentView().findTask(id)
    guard let nodeID = task.nodeID else {
      throw WarrenError(
        .failedPrecondition, "task \(task.displayName) has no node yet; see: warren task inspect \(task.id)")
    }
    let node = try operations(on: nodeID, for: "the container of \(task.displayName)")
    return try await context.whileConnected { try await body(node, task.id) }
  }
}
