import ClusterModel
import CommandKit
import GRPCCore
import WarrenAPI
import WarrenProto

extension WarrenClient {
  /// Deletes some of the volumes of what has been deleted, and lists the others.
  func finish(
    _ volumes: [Warren_V1_Volume], now: Bool = false, _ options: CallOptions,
    deleting isUnwanted: (Warren_V1_Volume) -> Bool
  ) async throws {
    for volume in volumes {
      let answer = isUnwanted(volume) ? try await deleteVolume(volume, now: now, options) : nil
      let place = volume.nodeID.isEmpty ? "" : " on node \(volume.nodeID)"
      let subject = volume.path.isEmpty ? "volume \(volume.name)" : volume.path
      Terminal.notes(["\(subject)\(place) \(answer != nil ? "was deleted" : "is kept")"])
      answer?.printNotes(about: volume)
    }
  }

  /// A new volume would hide data that a node has under the same name, as after the restore of an older backup.
  /// Managers with `FeatureLevel.dataRecords` find that themselves.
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

extension Warren_V1_DeleteVolumeResponse {
  func printNotes(about volume: Warren_V1_Volume) {
    // Several unknown volumes may have one name, and so may the volume that is in use.
    let name = volume.unknown ? "\(trashID) --name NAME" : volume.name
    let days = VolumeCopy.trashPeriod.components.seconds / 86400
    let wayBack =
      "its data is in the trash for \(days) days, unless the disk runs short; "
      + "to bring it back: warren volume undelete \(name)"
    Terminal.notes((trashID.isEmpty ? [] : [wayBack]) + notes)
  }
}

extension Terminal {
  static func notes(_ texts: [String]) {
    for text in texts { note(TextTable.singleLine("note: \(text)")) }
  }
}
