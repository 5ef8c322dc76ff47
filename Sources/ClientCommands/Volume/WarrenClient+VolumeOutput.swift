import ClusterModel
import CommandKit
import GRPCCore
import WarrenAPI
import WarrenProto

extension WarrenClient {
  /// Deletes some of the volumes of what has been deleted, and lists the others.
  func finish(_ volumes: [Warren_V1_Volume], _ options: CallOptions, deleting isUnwanted: (Warren_V1_Volume) -> Bool) async throws {
    for volume in volumes {
      if isUnwanted(volume) { try await deleteVolume(volume, options) }
      let place = volume.nodeID.isEmpty ? "" : " on node \(volume.nodeID)"
      Terminal.note("note: volume \(volume.name)\(place) \(isUnwanted(volume) ? "was deleted" : "is kept")")
    }
  }

  /// Only a node that has the image knows them, so call it when the service runs.
  func noteAnonymousVolumes(of service: Warren_V1_Service, _ options: CallOptions) async throws {
    let paths = Set(try await allTasks(service: service.id, currentOnly: true, options).flatMap(\.status.anonymousVolumes)).sorted()
    guard let first = paths.first, !service.spec.task.pin, !service.spec.isGlobal else { return }
    Terminal.note(
      TextTable.singleLine(
        "note: \(service.spec.name) keeps \(paths.joined(separator: ", ")) in anonymous volumes, which a failover leaves behind; "
          + "a named volume (--mount NAME:\(first)) or --pin keeps it with its data"))
  }

  /// A new volume would hide data that a node has under the same name, as after the restore of an older backup.
  func warnOfUnknownVolumes(_ specs: [ServiceSpec], _ options: CallOptions) async throws {
    var wanted: Set<String> = []
    for spec in specs where !spec.task.namedVolumes.isEmpty {
      for slot in 1...max(spec.mode.replicas ?? 1, 1) {
        wanted.formUnion(spec.task.namedVolumes.map { TaskTemplate(service: "", name: spec.name, slot: slot).expand($0.source) })
      }
    }
    if wanted.isEmpty { return }
    let new = wanted.subtracting(try await allVolumes(options).volumes.filter(\.hasData_p).map(\.name))
    if new.isEmpty { return }
    for volume in try await allVolumes(askNodes: true, options).volumes where volume.unknown && new.contains(volume.name) {
      Terminal.note(
        TextTable.singleLine(
          "warning: volume \(volume.name) starts empty, but node \(volume.nodeID) has earlier data of that name; "
            + "to use that: warren volume adopt \(volume.id)"))
    }
  }
}
