import ClusterModel

/// A volume or a path of this node that is to be copied.
package struct CopiedData: Hashable, Sendable {
  package var dataID: String
  /// The name to use in messages.
  package var name: String
  /// The host path of the directory or file; nil for a volume that is stored in Warren's data directory.
  package var hostPath: String?
  /// Where `DataCopying.mount` has mounted a share or a device.
  package var mountPoint: String?
}

extension CopiedData {
  init(_ volume: ClusterVolume) { self.init(dataID: volume.dataID, name: volume.name, hostPath: volume.hostPath) }
}
