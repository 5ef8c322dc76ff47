package import ClusterModel

/// Where a slot's data requires it to run.
package enum VolumeHome: Equatable {
  case anywhere
  /// - Parameter reason: an explanation for display, such as `volume data is on node n1`.
  case node(NodeID, reason: String)
  /// The slot's data is on two different nodes.
  case conflict(String)

  package var node: NodeID? { if case .node(let node, _) = self { node } else { nil } }

  /// - Parameter volumes: the records of the slot's volumes and paths.
  package init(volumes: [ClusterVolume], pin: NodeID?) {
    var holds = volumes.compactMap { volume in
      volume.nodeID.map { node in
        if volume.shared != nil { return (node: node, reason: "the writers of \(volume.name) are on node \(node)") }
        let reason = volume.isPath ? "it is pinned to node \(node), which has \(volume.path)" : nil
        return (node: node, reason: reason ?? "volume \(volume.name) is on node \(node)")
      }
    }
    if let pin { holds.append((pin, "it is pinned to node \(pin)")) }
    guard let first = holds.first else {
      self = .anywhere
      return
    }
    let other = holds.first { $0.node != first.node }
    self = other.map { .conflict("\(first.reason), but \($0.reason)") } ?? .node(first.node, reason: first.reason)
  }
}
