import ClusterModel
import CommandKit
import SwiftProtobuf
import WarrenProto

struct DeletedVolumeRow: ListDisplayable {
  static let header = ["NAME", "NODE", "SIZE", "ID", "DELETED", "EXPIRES"]
  static let emptyText = "The trash is empty"

  let volume: Warren_V1_Volume
  var now = TimeText.now()

  var identifier: String { volume.id }

  var cells: [String] {
    let left = volume.deletedAt.seconds + VolumeCopy.trashPeriod.components.seconds - now.seconds
    return [
      volume.name, volume.nodeID, volume.hasSizeBytes ? ByteCount.text(volume.sizeBytes) : "-", volume.id,
      "\(TimeText.age(of: volume.deletedAt, now: now)) ago",
      left > 0 ? "in \(DurationText.format(.seconds(left)))" : "now",
    ]
  }
}
