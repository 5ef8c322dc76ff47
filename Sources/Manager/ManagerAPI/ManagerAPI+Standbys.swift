import AccessControl
package import ClusterModel
import ClusterStore
import Conditions
import DataRules
package import GRPCCore
import ManagerCore
import OCI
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

  /// Copies or pulls the service's image to a standby's node, unless the node already has it.
  package func provideImage(of service: ClusterService, on node: NodeID) async throws {
    let view = store.view
    let container = service.spec.task.container
    let name = try ImageReference(container.image).description
    let digest = service.imageDigests[service.revision] ?? ""
    // Use the exact name that a task will look for. That name always has a tag, even if the service's spec has none.
    let pinned = digest.isEmpty || name.contains("@") ? name : "\(name)@\(digest)"
    let record = view.imageRecord(of: service)
    let hasLoadedTask = view.tasks(ofService: service.id).contains { task in
      let runsWithoutDigest = task.status.state == .running && task.status.imageDigest.isEmpty
      return task.revision == service.revision && (task.status.isImageLoaded || runsWithoutDigest)
    }
    // An image imported directly into containerd has no record, so also check what the service's tasks report.
    let isLoaded = record != nil || hasLoadedTask
    let mayComeFromPeer = digest.isEmpty || isLoaded
    let target = try operations(on: node, for: "the image's destination")
    let isPresent = try await target.listImages().contains { image in
      guard image.reference == name || image.reference == pinned else { return false }
      let matchesRecord = record?.matches(image) ?? true
      return image.digest == digest || mayComeFromPeer && matchesRecord
    }
    if isPresent { return }
    // A node under disk pressure would remove the image again.
    if view.node(node)?.diskPressure.isEmpty == false {
      throw WarrenError(.resourceExhausted, "the disk of node \(node) is nearly full; free some space")
    }
    let copy = imageCopy(of: record?.id.rawValue ?? name, to: node, in: view)
    if mayComeFromPeer, try await copy.run(to: target, onStart: { _ in }) {
      if let record { try await store.update { try ImageRecords.noteCopy(of: record, to: node, in: &$0) } }
      return try await noteMove(of: view.imageRecords(named: name), on: node, target)
    }
    let isPinned = name.contains("@") || !mayComeFromPeer
    let isPullable = !isLoaded && container.options.pullPolicy != .never
    if !isPinned, !isPullable {
      throw WarrenError(.notFound, "no connected node can share it; run: warren image load FILE --node \(node)")
    }
    // Until a task has resolved the tag to a digest, the image to pull is unknown.
    guard isPinned else { return }
    let login = try sealer.login(for: name, in: view)
    for try await _ in try await target.pullImage(pinned, login: login) {}
  }
}
