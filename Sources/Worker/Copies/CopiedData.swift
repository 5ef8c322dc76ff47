package import ClusterModel
import VolumeStorage

/// A volume or a path of this node that is to be copied.
package struct CopiedData: Hashable, Sendable {
  package var dataID: String
  /// For messages.
  package var name: String
  /// The user's directory or file; nil for a volume in Warren's own directory.
  package var hostPath: String?

  package init(dataID: String, name: String, hostPath: String? = nil) {
    self.dataID = dataID
    self.name = name
    self.hostPath = hostPath
  }

  init(_ volume: ClusterVolume) { self.init(dataID: volume.dataID, name: volume.name, hostPath: volume.hostPath) }

  package init(_ binding: VolumeBinding) {
    self.init(dataID: binding.dataID, name: binding.name, hostPath: binding.hostPath)
  }
}
