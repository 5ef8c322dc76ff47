import ClusterModel

/// A volume or a path of this node that is to be copied.
package struct CopiedData: Hashable, Sendable {
  package var dataID: String
  /// The name to use in messages.
  package var name: String
  /// The user's directory or file; nil for a volume in Warren's own directory.
  package var hostPath: String?
}

extension CopiedData {
  init(_ volume: ClusterVolume) { self.init(dataID: volume.dataID, name: volume.name, hostPath: volume.hostPath) }
}
