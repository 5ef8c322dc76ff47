import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct VolumeRow: ListDisplayable {
  static let header = ["NAME", "NODE", "SERVICES", "SIZE", "ID", "AGE", "NOTE"]
  static let emptyText = "No volumes found"

  let volume: Warren_V1_Volume

  var identifier: String { volume.id }
  var size: String { volume.hasSizeBytes ? ByteCount.text(volume.sizeBytes) : "" }

  var cells: [String] {
    let services = volume.services.count > 5 ? "\(volume.services.count) services" : volume.services.joined(separator: ",")
    let age = volume.unknown ? "" : TimeText.age(of: volume.meta.createdAt)
    return [volume.name, volume.nodeID, services, size, volume.id, age].map { $0.isEmpty ? "-" : $0 } + [note]
  }

  var note: String {
    if volume.unknown { return "unknown to the cluster; adopt or delete it by its id" }
    if volume.missing { return "its data is missing on its node" }
    if volume.hasTransfer { return "being \(volume.transfer.action)" }
    if volume.hasOwner { return "anonymous, \(volume.owner.target)" + (volume.owner.superseded || volume.owner.renewed ? "; replaced" : "") }
    return ["type", "device"].compactMap { volume.options[$0] }.joined(separator: " ")
  }
}
