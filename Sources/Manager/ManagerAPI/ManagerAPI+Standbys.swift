import AccessControl
import ClusterModel
import ClusterStore
import Conditions
import DataRules
package import GRPCCore
import ManagerCore
import Protection
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func updateVolume(
    request: Warren_V1_UpdateVolumeRequest, context: ServerContext
  ) async throws -> Warren_V1_UpdateVolumeResponse {
    if request.hasStandby, request.removeStandby {
      throw WarrenError(.invalidArgument, "the request both sets and removes a standby; give one of the two")
    }
    let backup = request.backup.method == .unspecified ? nil : try BackupPolicy(wire: request.backup)
    let (id, findings) = try await store.update { transaction -> (VolumeID, [Finding]) in
      let id = try transaction.view.findVolume(request.id).id
      if request.hasBackup { _ = try BackupRecords.setBackupPolicy(backup, of: request.id, in: &transaction) }
      if request.removeStandby {
        return (id, try StandbyPolicies.removeStandby(of: request.id, force: request.force, in: &transaction))
      }
      guard request.hasStandby else { return (id, []) }
      var change = request.standby
      if !change.nodeID.isEmpty { change.nodeID = try transaction.view.findNode(change.nodeID).id.rawValue }
      return (
        id, try StandbyPolicies.setStandby(change, of: request.id, sealer: sealer, now: store.now(), in: &transaction)
      )
    }
    return try .with {
      $0.volume = try answer(id)
      $0.findings = findings.map(\.wire)
    }
  }

  package func verifyVolume(
    request: Warren_V1_VerifyVolumeRequest, response: RPCWriter<Warren_V1_VerifyVolumeProgress>, context: ServerContext
  ) async throws {
    let view = try await currentView()
    let group = try view.findStandbyGroup(of: try view.findVolume(request.id))
    let verifier = try StandbyVerifier(group, in: view, nodes: copier, monitor: conditionReader.replicas)
    try await context.whileConnected { [audit] in
      var progress = Warren_V1_VerifyVolumeProgress()
      progress.volumes = view.volumes(of: group).map(\.name).sorted()
      progress.standbyNodeID = group.standbyNode?.rawValue ?? ""
      try await response.write(progress)
      progress.verification = try await verifier.run { _, _ in }.wire
      if progress.verification.differenceCount > 0 { audit?.noteFailure() }
      try await response.write(progress)
    }
  }
}
