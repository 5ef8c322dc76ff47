/// A volume's directory on a node.
package struct DataLocation: Hashable, Sendable {
  package var node: NodeID
  package var dataID: String
  /// The volume's name, for messages.
  package var volume: String
  /// The volume metadata that the node stores with the directory in its trash. Nil unless the directory is trashed.
  package var trashed: VolumeCopy?

  package init(node: NodeID, dataID: String, volume: String) {
    self.node = node
    self.dataID = dataID
    self.volume = volume
  }
}

extension ClusterVolume {
  /// Nil until the volume has a node.
  package var location: DataLocation? { nodeID.map { DataLocation(node: $0, dataID: dataID, volume: name) } }

  /// The directory on `node` into which the volume's `transfer` writes. Nil without a transfer.
  package func copyLocation(on node: NodeID) -> DataLocation? {
    transfer.map { DataLocation(node: node, dataID: $0.dataID, volume: name) }
  }
}
