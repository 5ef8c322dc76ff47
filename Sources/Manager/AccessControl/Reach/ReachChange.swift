import ClusterModel
import ClusterStore
import DataRules
import Ingress

/// Compares what a deployer's stacks, and all others, can reach before and after a transaction. Pure.
///
/// The comparison is by stack: a service may gain any access that another of the deployer's services has, since the
/// deployer can already run code there. Services that the deployer may not change are excluded.
struct ReachChange {
  private let ownership: StackOwnership
  private let before: StackReach
  private let after: StackReach
  private let held: [Grant.Resource: [Grant]]
  private let changeable: Set<String>

  /// - Parameter ownership: based on a view that has the transaction's new objects, but the services from before the
  ///   transaction.
  init(from old: StoreView, to new: StoreView, _ ownership: StackOwnership) {
    self.ownership = ownership
    before = StackReach(in: old, ownership)
    after = StackReach(in: new, ownership)
    held = Dictionary(grouping: before.grants, by: \.resource)
    changeable = Set(before.services.map(\.spec).filter(ownership.mayChange).map(\.name))
  }

  /// The grants that the stacks have after the transaction, and did not have before.
  var gained: [Grant] { after.grants.filter { !isHeld($0) } }

  /// The ports and sites that the stacks give up.
  var unpublished: [Grant] {
    let kept = Set(after.grants.map(\.resource))
    return held.values.joined().filter { $0.isPublished && !kept.contains($0.resource) }
  }

  /// The grants that a changed service may gain later, through the scheduler or an automatic rollback.
  func eventualGains(of service: ClusterService) -> [Grant] {
    var gains = after.grants(of: service).filter(reachesForeignData)
    // Check the earlier template too: a failed rollout may restore a template that an administrator has replaced, and a
    // paused rollout keeps its old tasks.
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

  /// The grants that the stacks would gain from a service that is not stored, as for a run or a request.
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

  /// Whether the grant gives new access to a path on a node where another stack keeps data in that path. Without this
  /// check a deployer could steer a task to that node, because a path without data counts as granted on every node.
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
