import ClusterModel
package import GRPCCore
import SwiftProtobuf
package import WarrenProto

/// These calls start or inspect multi-step operations.
extension WarrenClient {
  package func deleteStacks(
    _ names: [String], withVolumes: Bool, now: Bool = false, isDown: Bool = false, _ options: CallOptions
  ) async throws -> [Warren_V1_Operation] {
    let request = Warren_V1_DeleteStacksRequest.with {
      $0.names = names
      $0.volumes = withVolumes
      $0.now = now
      $0.down = isDown
      $0.requestID = newRequestID()
    }
    return try await call { try await $0.deleteStacks(request, options: options) }.operations
  }

  /// - Parameter node: the node to move the volume to. If empty, the leader chooses a node.
  package func startMove(
    ofVolume name: String, to node: String, _ options: CallOptions
  ) async throws -> Warren_V1_Operation {
    let request = Warren_V1_StartVolumeMoveRequest.with {
      $0.id = name
      $0.nodeID = node
      $0.requestID = newRequestID()
    }
    return try await call { try await $0.startVolumeMove(request, options: options) }.operation
  }

  /// - Parameter confirmed: pass nil for a dry run, which returns the planned failover. Once the user has confirmed
  ///   that plan, pass it here to start the failover.
  package func startFailover(
    ofVolume name: String, confirmed: Warren_V1_Failover?, machineIsOff: Bool = false, _ options: CallOptions
  ) async throws -> Warren_V1_StartFailoverResponse {
    let request = Warren_V1_StartFailoverRequest.with {
      $0.id = name
      $0.dryRun = confirmed == nil
      if let confirmed { $0.failover = confirmed }
      $0.machineIsOff = machineIsOff
      $0.requestID = newRequestID()
    }
    return try await call { try await $0.startFailover(request, options: options) }
  }

  package func startDrain(
    ofNode node: String, grace: Duration, _ options: CallOptions
  ) async throws -> Warren_V1_Operation {
    let request = Warren_V1_StartDrainRequest.with {
      $0.nodeID = node
      $0.drainGrace = grace.wire
      $0.requestID = newRequestID()
    }
    return try await call { try await $0.startDrain(request, options: options) }.operation
  }

  package func startUpdate(
    _ request: Warren_V1_StartUpdateRequest, _ options: CallOptions
  ) async throws -> Warren_V1_Operation {
    var request = request
    request.requestID = newRequestID()
    return try await call { try await $0.startUpdate(request, options: options) }.operation
  }

  /// - Parameter wait: how long the manager may wait for the operation to finish before it answers.
  package func operation(_ id: String, wait: Duration? = nil, _ options: CallOptions) async throws
    -> Warren_V1_Operation
  {
    let request = Warren_V1_GetOperationRequest.with {
      $0.id = id
      if let wait { $0.wait = wait.wire }
    }
    return try await call { try await $0.getOperation(request, options: options) }.operation
  }

  package func cancelOperation(_ id: String, _ options: CallOptions) async throws -> Warren_V1_Operation {
    try await call { try await $0.cancelOperation(.with { $0.id = id }, options: options) }.operation
  }

  /// All operations, newest first.
  package func allOperations(_ options: CallOptions) async throws -> [Warren_V1_Operation] {
    var request = Warren_V1_ListOperationsRequest()
    request.featureLevel = FeatureLevel.current.rawValue
    return try await allItems(of: \.operations, next: \.nextPageToken) { page in
      request.page = page
      return try await call { try await $0.listOperations(request, options: options) }
    }.sorted { Timestamp(wire: $0.meta.createdAt) > Timestamp(wire: $1.meta.createdAt) }
  }
}
