import ClusterModel
import ClusterStore
import Orchestration

extension PathPlacement {
  /// Places each volume with `o=bind` on the node that has its directory.
  func placeBindVolumes(of service: ClusterService, in transaction: inout StoreTransaction) throws {
    let rebinding = Rebinding(because: .placement, now: plan.now)
    for mount in service.spec.task.namedVolumes {
      let view = transaction.view
      guard let volume = view.volume(named: mount.source), volume.nodeID == nil, let path = volume.hostPath else {
        continue
      }
      let chosen = entry(ofDevice: path, of: volume, for: service, in: view)
      guard let node = try chosen?.nodeID ?? node(ofDevice: path, of: volume, for: service, in: transaction) else {
        continue
      }
      // Remove a path record that only stored the operator's choice of node. The volume's record stores it from now on.
      if let chosen, chosen.bindings == 0, chosen.allKeys.count == 1, view.volumeUsers()[chosen.id] == nil {
        try VolumeRecords.unbind(chosen, rebinding, in: &transaction)
      }
      try rebinding.repoint(volume, to: volume.dataID, on: node, hasData: false, in: &transaction)
    }
  }

  /// Returns the record of the volume's host path, if there is one, which then decides the volume's node. After a
  /// restore, the path may be recorded under the stack (see `NoteMerge`). The record applies even if a constraint
  /// excludes its node, because constraints never move a volume.
  private func entry(
    ofDevice path: String, of volume: ClusterVolume, for service: ClusterService, in view: StoreView
  ) -> ClusterVolume? {
    let bindings = DataBindings(view)
    if let entry = bindings.entry(of: path, for: DataSlot(service, 1)) { return entry.record }
    guard let stack = service.spec.stack, let record = bindings[.path(path, ofStack: stack)],
      view.cluster?.discardedVolumes[volume.name.lowercased()] == nil
    else { return nil }
    return survey.copy(of: record)?.name == volume.name ? record : nil
  }

  private func node(
    ofDevice path: String, of volume: ClusterVolume, for service: ClusterService, in transaction: StoreTransaction
  ) throws -> NodeID? {
    let view = transaction.view
    let isAllowed = { service.spec.allows($0, in: view) }
    let holders = survey.nodes(where: path, is: .hasContent).filter(isAllowed)
    let resolver = MountResolver(view)
    if resolver.home(of: service, slot: 1).node == nil, VolumeUsage.homes(ofUsersOf: volume.name, in: view).isEmpty,
      let node = sharedNode(for: path, of: service, holders: holders, resolver)
    {
      return node
    }
    // Prefer the node of the slot's other data, unless it lacks the directory. That conflict is reported later.
    let own = resolver.home(of: service, slot: 1).node
    if let home = own ?? VolumeUsage.homes(ofUsersOf: volume.name, in: view).first, isAllowed(home),
      survey.state(of: path, on: home) != .missing
    {
      // If the directory has files, choose its node now, or the volume could move away with the slot's other data.
      let isShared = survey.proofs[path]?.group(of: home) != nil
      return survey.state(of: path, on: home) == .hasContent || isShared ? home : nil
    }
    let filled = survey.nodes(where: path, is: .hasContent)
    if case let candidates = Set(filled.filter(isAllowed)), candidates.count > 1 {
      throw PathChoice(path: path, service: service.spec.name, slot: 0, candidates: candidates).refusal(survey)
    }
    let found = filled.isEmpty ? survey.nodes(where: path, is: .empty) : filled
    if let node = preferringLocal(found.filter(isAllowed)).first { return node }
    let earlier = transaction.base.service(service.id)?.spec.task.namedVolumes ?? []
    if !earlier.contains(where: { $0.source == volume.name }) {
      try requireDirectory(path, of: volume, for: service.spec, in: view)
    }
    return nil
  }

  /// Throws if the scheduler could pick a node that lacks the volume's directory although another node may have it.
  private func requireDirectory(
    _ path: String, of volume: ClusterVolume, for spec: ServiceSpec, in view: StoreView
  ) throws(WarrenError) {
    let missing = survey.nodes(where: path, is: .missing)
    guard let usable = missing.first(where: { spec.allows($0, in: view) }) else { return }
    let reason: String
    if let silent = survey.silent.filter({ spec.allows($0, in: view) }).min() {
      reason = "node \(silent) could not be asked; nothing was changed; start that node"
    } else if let other = (survey.nodes(where: path, is: .hasContent) + survey.nodes(where: path, is: .empty)).first {
      reason = "its constraints or relative paths exclude node \(other), which has it; nothing was changed; change them"
    } else {
      return
    }
    throw WarrenError(
      .failedPrecondition,
      "\(spec.name) could run nowhere: node \(usable) lacks \(path) for volume \(volume.name), and \(reason), "
        + "or create the directory")
  }
}
