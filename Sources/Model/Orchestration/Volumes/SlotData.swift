package import ClusterModel

/// All data of one slot, and the node on which the slot must run because of that data. The scheduler, the placement of
/// new paths and the validation of commands all use this type. See docs/design/data.md.
///
/// 1. These always keep the slot on their node: named volumes, relative paths, paths that a mount creates, data with a
///    standby, and an explicit pin.
/// 2. An anonymous volume does so as far as `Ties` says, while its node is in the cluster and the user's constraints
///    allow that node.
/// 3. A written path that must exist does so while those constraints allow its node, but only if the slot has no other
///    data. No command can move such a path, so it must not prevent moving the slot's volumes.
package struct SlotData {
  /// The data that always keeps the slot on its node. A named volume that does not exist yet has an empty id.
  package private(set) var pinned: [ClusterVolume] = []
  package private(set) var anonymous: [ClusterVolume] = []
  package private(set) var expectedPaths: [ClusterVolume] = []
  private var pin: NodeID?

  /// - Parameters:
  ///   - service: the slot's service; nil if it is not stored yet.
  ///   - tasks: the service's tasks, which reveal the `VOLUME` paths of its image.
  package init(
    of slot: DataSlot, service: ClusterService?, tasks: @autoclosure () -> [ClusterTask], pin: NodeID?,
    in bindings: DataBindings
  ) {
    guard slot.number > 0 else { return }
    let task = slot.task
    let anchors = bindings.anchors(of: slot)
    let own = bindings.anonymousVolumes(of: slot).filter {
      $0.owner.map { $0.isCurrent && !task.container.covers($0.target) } == true
    }
    let named = task.namedVolumes.flatMap { bindings.records(of: $0, for: slot) }.filter {
      !$0.isPath && !$0.isSpread(for: slot.service)
    }
    pinned = named + own.filter { $0.standby != nil } + anchors
    // Ignore the stored pin if a host path already fixes the node, unless the user set `pin` explicitly.
    if task.pin || task.pinsSlots && anchors.isEmpty { self.pin = pin }
    if slot.isOneOff { return }

    // Use the slot's own task spec, which during a rollout may be older than the service's spec.
    var template = service ?? ClusterService(id: slot.serviceID, spec: ServiceSpec(name: slot.service, task: task))
    template.spec.task = task
    anonymous = own.filter { volume in
      guard let limit = template.spec.limitOfAnonymousVolumes, volume.standby == nil, let target = volume.owner?.target,
        bindings.holds(slot, beside: volume, upTo: limit)
      else { return false }
      return template.mayMount(anonymousVolume: target, after: tasks())
    }
    let expected = task.writableBinds.filter { !$0.createsSource }.flatMap { bindings.records(of: $0, for: slot) }
    expectedPaths = expected.filter {
      $0.shared == nil && $0.hasData && $0.hasUser(slot.service) && bindings.holds(slot, beside: $0, upTo: .loss)
    }
  }

  package var home: VolumeHome {
    let home = homeOfVolumes
    return home == .anywhere ? VolumeHome(volumes: Array(expectedPaths.prefix(1)), pin: nil) : home
  }

  /// The node that the slot's pinned data and anonymous volumes require (rules 1 and 2).
  package var homeOfVolumes: VolumeHome { VolumeHome(volumes: pinned + anonymous, pin: pin) }

  /// The node that the slot's pinned data alone requires (rule 1). The slot stays tied to that node even if it is lost.
  package var pinnedHome: VolumeHome { VolumeHome(volumes: pinned, pin: pin) }
}

extension DataBindings {
  /// Whether `record` keeps the slot on the record's node, in the state that the node has now. Use this for data that
  /// the user's own constraints may leave behind. The removal of its node gives an anonymous volume up.
  func holds(_ slot: DataSlot, beside record: ClusterVolume, upTo limit: Occasion) -> Bool {
    guard let id = record.nodeID, nodes[id] != nil || record.kind != .anonymous else { return false }
    return Occasion(leaving: nodes[id]) <= limit && paths.ownPlacement(of: slot.task).allows(id, nodes[id])
  }
}
