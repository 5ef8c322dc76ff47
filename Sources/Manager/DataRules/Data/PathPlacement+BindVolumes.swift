import ClusterModel
import ClusterStore
import Orchestration

extension PathPlacement {
  /// A volume with `o=bind` goes to the node that has its directory.
  func placeBindVolumes(
    of service: ClusterService, in transaction: inout StoreTransaction
  ) throws -> [Finding] {
    var findings: [Finding] = []
    for mount in service.spec.task.namedVolumes {
      guard var volume = transaction.view.volume(named: mount.source), volume.nodeID == nil,
        let path = volume.hostPath
      else { continue }
      // If the slot's other data is on a node without the directory, this makes the conflict show.
      let isAllowed = { [view = transaction.view] in service.spec.allows($0, in: view) }
      let home = MountResolver(transaction.view).home(of: service, slot: 1).node.flatMap { isAllowed($0) ? $0 : nil }
      defer {
        if transaction.view.cluster?.restoration != nil {
          let others = survey.nodes(where: path, is: .hasContent).filter { $0 != volume.nodeID ?? home }
          findings += others.prefix(5).map {
            ClusterVolume(id: "", path: path, on: $0).leftBehind(by: service.spec.name)
          }
        }
      }
      if home != nil, survey.state(of: path, on: home) != .missing {
        // Without a node, it would follow a move of the other data to a directory with other files.
        guard survey.state(of: path, on: home) == .hasContent else { continue }
        volume.nodeID = home
        try transaction.put(volume)
        continue
      }
      let filled = survey.nodes(where: path, is: .hasContent)
      let chosen = PathRecords(transaction.view.volumes).claims(of: service.spec.name, slot: 0, on: path).first
      let candidates = filled.filter(isAllowed) + unaskedNodes(in: transaction.view).filter(isAllowed)
      if chosen == nil, candidates.count > 1 {
        throw PathChoice(path: path, service: service.spec.name, slot: 0, candidates: Set(candidates)).refusal(survey)
      }
      let found = filled.isEmpty ? survey.nodes(where: path, is: .empty) : filled
      volume.nodeID = chosen?.nodeID ?? preferringLocal(found.filter(isAllowed)).first
      // The volume's record takes the place of the one that only held the choice.
      if let chosen, chosen.bindings == 0 { try transaction.remove(chosen) }
      guard volume.nodeID != nil else {
        let earlier = transaction.base.service(service.id)?.spec.task.namedVolumes ?? []
        let isNew = !earlier.contains { $0.source == mount.source }
        if isNew { try requireDirectory(path, of: volume, for: service.spec, in: transaction.view) }
        continue
      }
      try transaction.put(volume)
    }
    return findings
  }

  /// The scheduler would tie the volume to a node without its directory, although another node has it or may have it.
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
