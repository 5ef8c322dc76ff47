import ClusterModel
import ClusterStore
import ManagerCore
import Orchestration

/// Refuses a command that would separate a slot from its data, or split that data between two nodes. Pure.
///
/// The data that a slot mounts determines its home node (`SlotData`). A slot may therefore change its home only if the
/// command has moved or released the data, or the user's constraints exclude the data's node.
struct HomeCheck {
  private struct Split {
    let reason: String
    /// The records on both sides of the split.
    let records: [ClusterVolume]
    /// Whether the slot could still run, but would lose access to a path that is expected to exist on every node.
    var leavesPath = false
  }

  private let view: StoreView
  private let resolver: MountResolver
  private let movesVolumes: Bool
  /// For each volume without a node, by lower-case name: the data that ties the volume's users to a node.
  private var claims: [String: [ClusterVolume]] = [:]

  /// - Parameter movesVolumes: whether the operator is moving volumes. A path expected on every node never blocks a
  ///   move.
  init(_ view: StoreView, movesVolumes: Bool = false) {
    self.view = view
    self.movesVolumes = movesVolumes
    resolver = MountResolver(view)
    for slot in Self.services(in: view).filter({ !$0.spec.task.namedVolumes.isEmpty }).flatMap(\.slots) {
      let data = resolver.slotData(slot)
      let held = (data.pinned + data.anonymous + data.expectedPaths).first { $0.nodeID != nil }
      // A path that no task has mounted does not tie the volume's other users to its node.
      guard let held, data.homeOfVolumes != .anywhere || held.bindings > 0 && !movesVolumes else { continue }
      for name in data.unplacedVolumes { claims[name, default: []].append(held) }
    }
  }

  /// - Parameters:
  ///   - base: the store before the command.
  ///   - repaired: the store after records were reassigned to renamed machines. A split revealed by that step is not
  ///     blamed on the command.
  ///   - declared: the services that the command is about.
  /// - Throws: `failedPrecondition` if a slot's data is split, and either the slot had a home node before or its
  ///   service gets a new spec.
  func requireHomes(since base: StoreView, repaired: StoreView? = nil, declared: [ServiceID] = []) throws(WarrenError) {
    let services = Self.services(in: view)
    for service in services.filter({ declared.contains($0.id) }) + services.filter({ !declared.contains($0.id) }) {
      let old = base.service(service.id)
      let isDeclared = declared.contains(service.id)
      for slot in service.slots {
        guard let split = split(of: slot, since: base) else { continue }
        let earlier = old?.spec == service.spec ? repaired ?? base : base
        let isEdited = isDeclared && !split.leavesPath && old?.spec.isRelaxed(to: service.spec) != true
        if !isEdited, HomeCheck(earlier).wasHomeless(slot, isDeclared: isDeclared) { continue }
        throw refusal(of: slot, split, isRewritten: !isDeclared && old?.spec != service.spec)
      }
    }
  }

  private static func services(in view: StoreView) -> [ClusterService] {
    view.services.filter { !$0.deleting && $0.spec.mode.replicas ?? 0 > 0 }.sorted(on: \.spec.name)
  }

  private func split(of slot: DataSlot, since base: StoreView) -> Split? {
    let data = resolver.slotData(slot)
    let held = data.pinned + data.anonymous
    if case .conflict(let reason) = data.home { return Split(reason: reason, records: held) }
    guard case .node(let node, let reason) = data.home else { return nil }
    let paths = data.expectedPaths.filter { base.volume($0.id)?.hasUser(slot.service) == true && !movesVolumes }
    if let path = paths.first(where: { $0.nodeID != node }) {
      return Split(reason: "\(reason), but it has had \(path.placeText)", records: [path] + held, leavesPath: true)
    }
    for name in data.unplacedVolumes where data.homeOfVolumes != .anywhere || !paths.isEmpty {
      guard let other = claims[name]?.first(where: { $0.nodeID != node }) else { continue }
      let text = "\(reason), but it shares volume \(name) with a replica on node \(other.nodeID ?? "")"
      return Split(reason: text, records: held + paths + [other])
    }
    return nil
  }

  /// Whether, even before the command, no usable node had all of the slot's data. That state is tolerated, because a
  /// command cannot make it worse, and ending it may take several commands.
  /// - Parameter isDeclared: whether the command changes the slot's service, in which case it may be removing the
  ///   constraint that excluded the slot's node.
  private func wasHomeless(_ later: DataSlot, isDeclared: Bool) -> Bool {
    guard let service = view.service(later.serviceID), later.number <= service.spec.mode.replicas ?? 0 else {
      return false
    }
    let slot = DataSlot(service, later.number)
    if split(of: slot, since: view) != nil { return true }
    guard let node = resolver.slotData(slot).home.node else { return false }
    return view.node(node) == nil || isDeclared && !service.spec.allows(node, in: view)
  }

  /// - Parameter isRewritten: the service changed only because it mounts a relative path that the deploy replaces.
  private func refusal(of slot: DataSlot, _ split: Split, isRewritten: Bool) -> WarrenError {
    let start = "\(slot.service).\(slot.number) could run nowhere: \(split.reason); nothing was changed"
    let stop = "it mounts a path that this deploy replaces; stop it with 'warren service scale \(slot.service)=0', "
    let advice = isRewritten ? stop + "deploy again, and bring its volumes along with 'warren volume move'" : nil
    return WarrenError(.failedPrecondition, "\(start); \(advice ?? wayOut(of: split))")
  }

  /// Advice on how to end the split. Prefers to move or give up idle data, least recently used first.
  private func wayOut(of split: Split) -> String {
    let stored = split.records.filter { $0.nodeID != nil }.sorted { $0.usedAt ?? .epoch < $1.usedAt ?? .epoch }
    let idle = stored.filter { view.tasks(using: [$0]).isEmpty }
    let moves = (idle + stored).lazy.filter { !$0.isPath && $0.options.isEmpty }.compactMap { volume in
      stored.first { $0.nodeID != volume.nodeID }?.nodeID.map { " \(volume.name) --to \($0)" }
    }
    // Suggest releasing only data that already exists, not data that this command would create.
    let release = idle.first { $0.hasData && $0.kind != .relativePath }.map { " \($0.argument)" }
    return "bring them together with 'warren volume move\(moves.first ?? "")', "
      + "or give one up with 'warren volume release\(release ?? "")'"
  }
}

extension SlotData {
  fileprivate var unplacedVolumes: [String] {
    pinned.filter { $0.nodeID == nil && !$0.options.isShared }.map { $0.name.lowercased() }
  }
}

extension ServiceSpec {
  /// Whether `new` only removes mounts and constraints, if anything. Removing them is how a user unblocks a task.
  fileprivate func isRelaxed(to new: ServiceSpec) -> Bool {
    var relaxed = self
    relaxed.task.container.mounts.removeAll { !new.task.container.mounts.contains($0) }
    relaxed.task.placement.constraints.removeAll { !new.task.placement.constraints.contains($0) }
    return relaxed == new
  }
}
