package import ClusterModel

/// Gives access to the volume operations of each connected node.
package struct VolumeCopier: Sendable {
  package typealias Report = @Sendable (CopyProgress) async throws -> Void

  private let reach: @Sendable (NodeID) -> (any VolumeOperations)?

  /// - Parameter reach: returns nil for a node that has no session with this manager.
  package init(reach: @escaping @Sendable (NodeID) -> (any VolumeOperations)?) { self.reach = reach }

  package func isConnected(_ node: NodeID) -> Bool { reach(node) != nil }

  package func operations(on node: NodeID, for volume: String) throws(WarrenError) -> any VolumeOperations {
    if let operations = reach(node) { return operations }
    throw .unreachable(node, neededBy: volume)
  }
}

extension WarrenError {
  package static func unreachable(_ node: NodeID, neededBy volume: String) -> WarrenError {
    WarrenError(
      .failedPrecondition, "node \(node) cannot be reached, and volume \(volume) needs it; try again when it is back")
  }
}
