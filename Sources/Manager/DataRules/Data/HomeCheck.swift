import ClusterModel
import ClusterStore
import ManagerCore
import Orchestration

/// Refuses a command that would separate a replica from its data, or split that data between two nodes. Pure.
///
/// A replica must run on its home node, where its data is (`SlotData`). The home node may change only if the command
/// has moved or released the data, or if the user's constraints exclude that node.
struct HomeCheck {
  private struct Split {
    let reason: String
    /// The volumes and paths that the slot needs, but that are on different nodes.
    let records: [ClusterVolume]
    /// Whether the slot could still run, but would lose access to a path that is expected to exist on every node.
    var leavesPath = false
  }

  private let view: StoreView
  private let resolver: MountResolver
  private let movesVolumes: Bool
  /// Maps the lower-case name of each unplaced volume to the other data of its services that is already on a node.
  private var claims: [String: [ClusterVolume]] = [:]

  /// - Parameter movesVolumes: whether the command moves volumes. If so, paths expected on every node are ignored.
  init(_ view: StoreView, movesVolumes: Bool = false) {
    self.view = view
    self.movesVolumes = movesVolumes
    resolver = MountResolver(view)
    let claimants = Self.services(in: view) { [resolver] service in
      !service.spec.task.namedVolumes.isEmpty
        && service.slots.contains { !resolver.slotData($0).unplacedVolumes.isEmpty }
    }
    for slot in claimants.flatMap(\.slots) {
      let data = resolver.slotData(slot)
      let held = (data.pinned + data.anonymous + data.expectedPaths).first { $0.nodeID != nil }
      // A path that no task has mounted yet does not decide where the slot's unplaced volumes must go.
      guard let held, data.homeOfVolumes != .anywhere || held.bindings > 0 && !movesVolumes else { continue }
      for name in data.unplacedVolumes { claims[name, default: []].append(held) }
    }
  }

  /// Throws `failedPrecondition` if a slot's data is on two nodes, and the command caused that or edits the service.
  /// - Parameters:
  ///   - base: the store before the command.
  ///   - repaired: the store after records were reassigned to renamed machines. Data that is already split at that
  ///     point does not count as split by the command.
  ///   - declared: the services that the command targets.
  func requireHomes(since base: StoreView, repaired: StoreView? = nil, declared: [ServiceID] = []) throws(WarrenError) {
    let services = Self.services(in: view) { $0.slots.contains { split(of: $0, since: base) != nil } }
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

  /// The wanted services, sorted by name. Filtering first saves sorting all services in every deploy.
  private static func services(in view: StoreView, where isWanted: (ClusterService) -> Bool) -> [ClusterService] {
    view.services.filter { !$0.deleting && $0.spec.mode.replicas ?? 0 > 0 && isWanted($0) }.sorted(on: \.spec.name)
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

  /// Whether the slot already had no usable node with all of its data before the command. The command is then allowed:
  /// it cannot make things worse, and the repair may take several commands.
  /// - Parameter isDeclared: whether the command changes the slot's service. If so, a node that the old constraints
  ///   excluded counts as unusable, since the command may be removing such a constraint.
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

  /// Advice on how to get the slot's data onto one node. Suggests unused data first, starting with the oldest.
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
    pinned.filter { $0.nodeID == nil }.map { $0.name.lowercased() }
  }
}

extension ServiceSpec {
  /// Whether `new` equals this spec apart from removed mounts and constraints. Users remove those to unblock a task.
  fileprivate func isRelaxed(to new: ServiceSpec) -> Bool {
    var relaxed = self
    relaxed.task.container.mounts.removeAll { !new.task.container.mounts.contains($0) }
    relaxed.task.placement.constraints.removeAll { !new.task.placement.constraints.contains($0) }
    return relaxed == new
  }
}
