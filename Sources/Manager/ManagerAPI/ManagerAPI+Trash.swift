import ClusterModel
import ClusterStore
import DataRules
package import GRPCCore
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func deleteVolume(
    request: Warren_V1_DeleteVolumeRequest, context: ServerContext
  ) async throws -> Warren_V1_DeleteVolumeResponse {
    let view = try await currentView()
    if !request.requestID.isEmpty, view.request(Identifier(request.requestID)) != nil { return .init() }
    let leader = operationContext
    guard try view.volumeIfAny(request.id) != nil else {
      return try await VolumeDeletion.deleteUnrecorded(request.id, toTrash: !request.now, leader, in: currentView).wire
    }
    let deletion = try await store.update { transaction -> VolumeDeletion? in
      if try transaction.outcome(of: "DeleteVolume", requestID: request.requestID) != nil { return nil }
      let begun = try VolumeDeletion(request.id, toTrash: !request.now, force: request.force, leader, in: &transaction)
      try transaction.remember("DeleteVolume", requestID: request.requestID, object: begun.volume.id.rawValue)
      return begun
    }
    guard let deletion else { return .init() }
    return try await whileLeading(context) { try await deletion.finish(leader) }.wire
  }

  package func undeleteVolume(
    request: Warren_V1_UndeleteVolumeRequest, context: ServerContext
  ) async throws -> Warren_V1_UndeleteVolumeResponse {
    let id = try await startUndelete(request, in: currentView())
    let (volume, notes) = try await whileLeading(context) { try await VolumeUndeleter.result(of: id, operationContext) }
    return try .with {
      $0.volume = try answer(volume)
      $0.notes = notes
    }
  }

  private func startUndelete(_ request: Warren_V1_UndeleteVolumeRequest, in view: StoreView) async throws -> String {
    if let record = view.request(Identifier(request.requestID)) { return record.objectID }
    let plan = try await VolumeUndeleter.plan(
      request.id, newName: request.name, replaces: request.replace, in: view, copier)
    let operations = try await start("UndeleteVolume", requestID: request.requestID) {
      [try VolumeUndeleter.start(plan, in: &$0)]
    }
    return operations.first?.id ?? ""
  }
}

extension VolumeDeletion.Outcome {
  fileprivate var wire: Warren_V1_DeleteVolumeResponse {
    .with {
      $0.trashID = trashID
      $0.notes = notes
    }
  }
}
