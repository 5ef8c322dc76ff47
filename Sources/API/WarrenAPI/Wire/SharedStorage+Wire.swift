package import ClusterModel
package import WarrenProto

extension SharedStorage {
  init(wire: Warren_V1_SharedStorage) {
    self.init()
    for (node, mount) in wire.mounts { mounts[NodeID(node)] = NodeMount(wire: mount) }
    unavailable = Set(wire.unavailableNodeIds.map { NodeID($0) })
    spreadUsers = Set(wire.spreadServiceNames)
    isMoving = wire.moving
  }

  var wire: Warren_V1_SharedStorage {
    .with {
      for (node, mount) in mounts { $0.mounts[node.rawValue] = mount.wire }
      $0.unavailableNodeIds = unavailable.map(\.rawValue).sorted()
      $0.spreadServiceNames = spreadUsers.sorted()
      $0.moving = isMoving
    }
  }
}

extension NodeMount {
  package init(wire: Warren_V1_NodeMount) { self.init(point: wire.point, type: wire.type, source: wire.source) }

  package var wire: Warren_V1_NodeMount {
    .with {
      $0.point = point
      $0.type = type
      $0.source = source
    }
  }
}

extension MountQuery {
  package init(wire: Warren_V1_MountQuery) throws(WarrenError) {
    self.init(try Step(wire: wire.step, field: "MountQuery.step"), paths: wire.paths, token: wire.token)
  }

  package var wire: Warren_V1_MountQuery {
    .with {
      $0.step = Warren_V1_MountQueryStep(step)
      $0.paths = paths
      $0.token = token
    }
  }
}
