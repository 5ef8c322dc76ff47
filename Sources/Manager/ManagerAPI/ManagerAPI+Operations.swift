import ClusterModel
import ClusterStore
import Consensus
import DataRules
import Dispatching
package import GRPCCore
import ManagerCore
import Stacks
import WarrenAPI
package import WarrenProto

/// These calls only store an operation. The leader's `OperationRunner` performs it.
extension ManagerAPI {
  package func deleteStacks(
    request: Warren_V1_DeleteStacksRequest, context: ServerContext
  ) async throws -> Warren_V1_DeleteStacksResponse {
    let most = 32
    guard (1...most).contains(request.names.count) else {
      throw WarrenError(.invalidArgument, "\(request.names.count) stacks are named; name from 1 to \(most) at a time")
    }
    let operations = try await start("DeleteStacks", requestID: request.requestID) { transaction in
      let disposal: ClusterVolume.Disposal = request.now ? .delete : .trash
      if request.volumes { try RestoreWait.refuse("delete the volumes of a stack", in: transaction.view) }
      let services = request.names.flatMap(transaction.view.services(ofStack:))
      try UnconfirmedTasks.requireNone(toDelete: services, in: transaction.view)
      return try request.names.distinct(by: \.self).map {
        try StackOperations.startDeletion(
          of: $0, volumes: request.volumes ? disposal : nil, downAt: request.down ? store.now() : nil, in: &transaction)
      }
    }
    return .with { $0.operations = operations }
  }

  package func startVolumeMove(
    request: Warren_V1_StartVolumeMoveRequest, context: ServerContext
  ) async throws -> Warren_V1_StartVolumeMoveResponse {
    let operations = try await start("StartVolumeMove", requestID: request.requestID) { transaction in
      let volume = try transaction.view.findVolume(request.id)
      let node = request.nodeID.isEmpty ? nil : try transaction.view.findNode(request.nodeID)
      return [try VolumeMoves.startMove(of: volume, to: node, in: &transaction)]
    }
    return .with { $0.operation = operations.first ?? .init() }
  }

  package func startDrain(
    request: Warren_V1_StartDrainRequest, context: ServerContext
  ) async throws -> Warren_V1_StartDrainResponse {
    let grace = try Self.drainGrace(request.hasDrainGrace ? Duration(wire: request.drainGrace) : nil)
    let operations = try await start("StartDrain", requestID: request.requestID) { transaction in
      [try VolumeMoves.startDrain(of: try transaction.view.findNode(request.nodeID), grace: grace, in: &transaction)]
    }
    return .with { $0.operation = operations.first ?? .init() }
  }

  package func getOperation(
    request: Warren_V1_GetOperationRequest, context: ServerContext
  ) async throws -> Warren_V1_GetOperationResponse {
    var operation = try await currentView().findOperation(request.id)
    if request.hasWait, !operation.isFinished {
      _ = try? await withDeadline(min(Duration(wire: request.wait), .seconds(1))) { [store, id = operation.id] in
        await store.until([.operation]) { $0.operation(id)?.isFinished ?? true }
      }
      operation = store.view.operation(operation.id) ?? operation
    }
    return .with { [operation] in $0.operation = answer(operation) }
  }

  package func listOperations(
    request: Warren_V1_ListOperationsRequest, context: ServerContext
  ) async throws -> Warren_V1_ListOperationsResponse {
    let operations = try await currentView().operations
    let (page, next) = try Pager(request.page).page(operations, by: \.id.rawValue) { answer($0) }
    return .with {
      $0.operations = page
      $0.nextPageToken = next
    }
  }

  /// This call is idempotent, so it needs no request id.
  package func cancelOperation(
    request: Warren_V1_CancelOperationRequest, context: ServerContext
  ) async throws -> Warren_V1_CancelOperationResponse {
    try await store.update { try Operations.cancel(try $0.view.findOperation(request.id), in: &$0) }
    return try .with { $0.operation = answer(try store.view.findOperation(request.id)) }
  }

  func start(
    _ method: String, requestID: String, _ body: (inout StoreTransaction) throws -> [OperationID]
  ) async throws -> [Warren_V1_Operation] {
    let ids = try await once(method, requestID) { try body(&$0).map(\.rawValue).joined(separator: ",") }
    let view = store.view
    return try ids.split(separator: ",").map { answer(try view.findOperation(String($0))) }
  }

  var operationContext: OperationContext {
    OperationContext(store: store, term: overview().term, nodes: copier, activity: activity, sealer: sealer)
  }

  /// Runs `body`, but fails if the leadership changes. A partitioned leader would otherwise wait forever.
  func whileLeading<Result: Sendable>(
    _ context: ServerContext, _ body: @escaping @Sendable () async throws -> Result
  ) async throws -> Result {
    let leadership = log.leadership
    return try await withCancellation(
      when: {
        for await current in log.leadershipChanges() where current != leadership { break }
        return OperationContext.leaderLost
      }, { try await context.whileConnected(body) })
  }

  private func answer(_ operation: ClusterOperation) -> Warren_V1_Operation {
    var answer = operation.wire
    guard !operation.isFinished else { return answer }
    let progress = activity.progress(of: operation.id)
    answer.progress = progress?.step ?? (operation.step == .cleaningUp ? "cleaning up" : "\(operation.step)")
    answer.doneBytes = progress?.doneBytes ?? 0
    answer.totalBytes = progress?.totalBytes ?? 0
    return answer
  }
}
