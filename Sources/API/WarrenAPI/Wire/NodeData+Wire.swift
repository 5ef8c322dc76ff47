package import ClusterModel
package import WarrenProto

extension NodeData.PathUsage {
  /// Nil if the report has no measurement.
  package init?(wire: Warren_V1_PathReport) {
    guard wire.hasModifiedAt else { return nil }
    self.init()
    bytes = wire.sizeBytes
    modifiedAt = Timestamp(wire: wire.modifiedAt)
    isPartial = wire.partial
    files = Int(wire.files)
    contentHash = wire.hasContentHash ? wire.contentHash : nil
  }
}

extension Warren_V1_PathReport {
  package init(_ path: String, _ state: NodeData.PathState, _ usage: NodeData.PathUsage?) {
    self.init()
    self.path = path
    self.state = state.wire
    guard let usage else { return }
    sizeBytes = usage.bytes
    modifiedAt = usage.modifiedAt.wire
    partial = usage.isPartial
    files = UInt32(clamping: usage.files)
    if let hash = usage.contentHash { contentHash = hash }
  }
}

extension NodeData.Docker {
  package init(wire: Warren_V1_DockerReport) {
    self.init()
    for volume in wire.volumes {
      volumes[volume.name] = Volume(path: volume.data.path, usage: NodeData.PathUsage(wire: volume.data))
    }
    isInSwarm = wire.inSwarm
    swarmStacks = Set(wire.swarmStacks)
    takenStacks = Set(wire.takenStacks)
  }

  package var wire: Warren_V1_DockerReport {
    .with {
      $0.volumes = volumes.sorted(on: \.key).map { name, volume in
        .with {
          $0.name = name
          $0.data = Warren_V1_PathReport(volume.path, .hasContent, volume.usage)
        }
      }
      $0.inSwarm = isInSwarm
      $0.swarmStacks = swarmStacks.sorted()
      $0.takenStacks = takenStacks.sorted()
    }
  }
}
