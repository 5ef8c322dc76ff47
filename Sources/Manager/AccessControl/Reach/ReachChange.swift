import ClusterModel
import ClusterStore
import DataRules
import Ingress

/// Compares the access of a deployer's stacks, and of all other stacks, before and after a transaction. Pure.
///
/// A service may gain any access that another of the deployer's services already has, since the deployer could run code
/// in that service anyway. The access of services that the deployer may not change does not count.
struct ReachChange {
  private let ownership: StackOwnership
  private let before: StackReach
  private let after: StackReach
  private let held: [Grant.Resource: [Grant]]
  private let changeable: Set<String>

  /// - Parameter ownership: must be based on the view after the transaction, but with the transaction's service changes
  ///   undone.
  init(from old: StoreView, to new: StoreView, _ ownership: StackOwnership) {
    self.ownership = ownership
    before = StackReach(in: old, ownership)
    after = StackReach(in: new, ownership)
    held = Dictionary(grouping: before.grants, by: \.resource)
    changeable = Set(before.services.map(\.spec).filter(ownership.mayChange).map(\.name))
  }

  /// The grants that the stacks have after the transaction, and did not have before.
  var gained: [Grant] { after.grants.filter { !isHeld($0) } }

  /// The ports and sites that the stacks published before the transaction, and no longer publish after it.
  var unpublished: [Grant] {
    let kept = Set(after.grants.map(\.resource))
    return held.values.joined().filter { $0.isPublished && !kept.contains($0.resource) }
  }

  /// The grants that a changed service may gain later, through the scheduler or an automatic rollback.
  func eventualGains(of service: ClusterService) -> [Grant] {
    var gains = after.grants(of: service).filter(reachesForeignData)
    // Also check the previous task spec, which an administrator may have replaced: a failed rollout can restore that
    // spec, and a paused rollout keeps its old tasks running.
    guard service.isRolling, let rollout = service.rollout, rollout.kind == .update,
      service.spec.update.failureAction == .rollback || rollout.state == .paused && !rollout.isPausedByFailure,
      let template = service.template(of: rollout.from)
    else { return gains }
    var earlier = service
    earlier.spec.task = template
    let wasCurrent = before.view.service(service.id)?.spec.task == template
    for grant in after.grants(of: earlier) where !wasCurrent && !isHeld(grant) || reachesForeignData(grant) {
      let key = "\(grant.key), to which its unfinished rollout may return"
      gains.append(Grant(service: grant.service, key: key, resource: grant.resource))
    }
    return gains
  }

  /// Returns the grants that the deployer's stacks would gain from a spec that is not stored, such as a one-off run.
  func gains(of service: ClusterService, slots: ClosedRange<Int>? = nil) -> [Grant] {
    after.grants(of: service, slots: slots).filter { !isHeld($0) || reachesForeignData($0) }
  }

  /// The changes to other stacks: sites that appear or disappear, and data that is replaced or moved.
  var changesToOthers: [String] {
    func sites(in view: StoreView) -> Set<String> {
      let foreign = view.declaredHosts.filter { view.service(named: $0.service).map(isForeign) == true }
      return Set(foreign.map { "the site \($0.name)" })
    }
    func data(in view: StoreView) -> Set<[String]> {
      let resolver = MountResolver(view)
      let records = view.services.filter(isForeign).flatMap(resolver.data).map(\.record).filter(\.hasData)
      return Set(records.map { [$0.name, $0.dataID, $0.nodeID?.rawValue ?? ""] })
    }
    let lost = data(in: before.view).subtracting(data(in: after.view)).map { "the data in \($0[0])" }
    return sites(in: before.view).symmetricDifference(sites(in: after.view)).sorted() + lost.sorted()
  }

  private func isForeign(_ service: ClusterService) -> Bool { !ownership.owns(service.spec.labels) }

  private func isHeld(_ grant: Grant) -> Bool {
    held[grant.resource, default: []].contains {
      $0.place == grant.place && $0.level >= grant.level
        && ($0.service == grant.service || changeable.contains($0.service))
    }
  }

  /// Whether the grant newly exposes another stack's data, at a path on a specific node. A path without data counts as
  /// granted on every node, so a deployer could otherwise move a task to the node where another stack uses that path.
  private func reachesForeignData(_ grant: Grant) -> Bool {
    guard case .path(let path, _) = grant.resource, case .node(let node) = grant.place else { return false }
    let view = before.view
    let records = view.volumes.filter { $0.nodeID == node && $0.hostPath?.overlaps(path: path) == true }
    guard records.contains(where: { $0.lastUsers.contains { !ownership.stacks.contains($0.stack) } }) else {
      return false
    }
    let hasRecord = records.contains { record in
      record.hostPath.map(path.isWithin) == true && record.lastUsers.contains { ownership.stacks.contains($0.stack) }
    }
    let hasTask = before.services.flatMap { view.tasks(ofService: $0.id) }.contains { task in
      let sources = task.spec.container.mounts.map(\.source) + task.spec.container.livePaths(on: node).map(\.source)
      return task.nodeID == node && sources.contains { $0.normalisedPath == path }
    }
    return !hasRecord && !hasTask
  }
}
