import ClusterModel
import CommandKit
package import GRPCCore
package import WarrenAPI
package import WarrenProto

extension WarrenClient {
  /// Deletes the unwanted volumes of a deleted service, and prints for each volume whether it was deleted or kept.
  package func finish(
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
}

extension Warren_V1_DeleteVolumeResponse {
  package func printNotes(about volume: Warren_V1_Volume) {
    // A volume that the cluster does not track may not have a unique name, so refer to it by its id in the trash.
    let name = volume.unknown ? "\(trashID) --name NAME" : volume.name
    let days = VolumeCopy.trashPeriod.components.seconds / 86400
    let wayBack =
      "its data is in the trash for \(days) days; "
      + "to bring it back: warren volume undelete \(name)"
    Terminal.notes((trashID.isEmpty ? [] : [wayBack]) + notes)
  }
}
