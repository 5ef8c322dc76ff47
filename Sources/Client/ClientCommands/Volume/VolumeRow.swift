import ClusterModel
import CommandKit
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct VolumeRow: ListDisplayable {
  static let header = ["NAME", "NODE", "SERVICES", "SIZE", "ID", "AGE", "BACKUP", "STANDBY", "VERIFIED", "NOTE"]
  static let emptyText = "No volumes found"

  let volume: Warren_V1_Volume

  var identifier: String { volume.id }
  var size: String { volume.hasSizeBytes ? ByteCount.text(volume.sizeBytes) : "" }

  var cells: [String] {
    let services =
      volume.services.count > 5 ? "\(volume.services.count) services" : volume.services.joined(separator: ",")
    let age = volume.unknown ? "" : TimeText.age(of: volume.meta.createdAt)
    let backup = TimeText.age(of: volume.lastBackupAt)
    let cells = [volume.name, volume.nodeID, services, size, volume.id, age, backup, volume.standbyStatus.cell]
    return (cells + [volume.standbyStatus.verifiedCell]).map(\.orDash) + [note]
  }

  var note: String {
    if volume.unknown { return "unknown to the cluster; adopt or delete it by its id" }
    if volume.hold == .lost { return "was on a lost machine; see: warren backup restore --lost" }
    if volume.nodeDown, volume.standbyStatus.note == nil { return "node \(volume.nodeID) is down" }
    if volume.missing { return "its data is missing on its node" + (pathNote.map { "; \($0)" } ?? "") }
    if volume.hasTransfer { return "being \(volume.transfer.action)" }
    if volume.hasSuperseded {
      if volume.disposal != .unspecified {
        return "earlier copy of \(volume.superseded.volumeName); it goes to the trash"
      }
      let since = TimeText.wholeSeconds(volume.superseded.dataTime)
      return "superseded data of \(volume.superseded.volumeName), with its writes after \(since)"
    }
    if !volume.shared.mounts.isEmpty {
      let sharing = "shared by \(volume.shared.mounts.keys.sorted().abridgedList)"
      return [volume.standbyStatus.note, sharing].compactMap(\.self).joined(separator: "; ")
    }
    if let standby = volume.standbyStatus.note { return standby + (pathNote.map { "; \($0)" } ?? "") }
    if let pathNote { return pathNote }
    if volume.hasOwner {
      return "anonymous, \(volume.owner.target)" + (volume.owner.superseded || volume.owner.renewed ? "; replaced" : "")
    }
    return ["type", "device"].compactMap { volume.options[$0] }.joined(separator: " ")
  }

  /// For a volume that replaces a relative bind mount, the path and its project, such as `./data of shop`.
  var origin: String {
    guard volume.hasOrigin else { return "" }
    let path = volume.origin.path.isEmpty ? "a relative path" : volume.origin.path
    return volume.origin.project.isEmpty ? path : "\(path) of \(volume.origin.project)"
  }

  var lastUsers: String {
    volume.lastUsers.map { $0.serviceName + ($0.slot == 0 ? "" : ".\($0.slot)") }.joined(separator: ", ")
  }

  private var pathNote: String? {
    guard volume.hasOrigin else { return volume.path.isEmpty ? nil : "path" }
    return volume.path.isEmpty ? "copy of \(origin)" : "\(origin), in \(volume.path)"
  }
}
