import ClusterModel
import ClusterStore
import ManagerCore
import Orchestration

/// Decides how much of a service's default standby each piece of its data gets. Pure.
///
/// 1. A default never fails a change. Data that cannot have a standby gets none, and `auto` becomes `manual` where it
///    cannot work. The default takes effect by itself once the obstacle is gone.
/// 2. A standby that exists does not end when nodes fail or leave, because that is when it is needed.
/// 3. It loses `auto` only through a change of one of its services that makes `auto` impossible. That command says so.
struct StandbyDefaults {
  private enum Coverage {
    case whole
    case manual(reason: String)
    case skipped(reason: String)
  }

  private let view: StoreView
  /// The store before the current command.
  private let base: StoreView
  private let graph: DataGraph
  /// The services that the current command changes.
  private let changed: Set<ServiceID>

  init(_ transaction: StoreTransaction, graph: DataGraph, changed: [ServiceID]) {
    view = transaction.view
    base = transaction.base
    self.graph = graph
    self.changed = Set(changed)
  }

  /// The policy that the service's default gives to the data of `use`, or nil.
  func policy(for use: DataGraph.Use, of user: DataGraph.User) -> StandbyPolicy? {
    guard use.writes, var policy = user.service.spec.defaultStandby(at: use.target) else { return nil }
    switch coverage(by: policy, of: graph.outermost(use.record), user) {
    case .whole: break
    case .manual: policy.failover = .manual
    case .skipped: return nil
    }
    return policy
  }

  /// Names what the defaults of these services do not cover, with one finding for each reason.
  func findings(about services: [ClusterService]) -> [Finding] {
    let users = Dictionary(grouping: graph.users, by: \.service.id)
    var gaps: [(text: String, data: String, service: String)] = []
    for service in services.sorted(on: \.spec.name) {
      guard let policy = service.spec.defaultStandby else { continue }
      let name = service.spec.name
      for (target, text) in (users[service.id] ?? []).flatMap({ remarks(on: $0, policy) }) {
        gaps.append((text, "\(target) of \(name)", name))
      }
      if let lack = lackForUnknownVolumes(of: service) {
        gaps.append((Self.skipping(lack), "any VOLUME in the image of \(name)", name))
      }
    }
    return gaps.distinct(by: \.text).map { first in
      let data = gaps.filter { $0.text == first.text }.map(\.data).distinct(by: \.self)
      return Finding(.standby, ObjectName(.service, first.service), text: "for \(data.abridged(to: 20)), \(first.text)")
    }
  }

  private static func skipping(_ reason: String) -> String { "the default standby is skipped: \(reason)" }

  /// For each target of the slot whose data does not get what the spec says, what it gets instead and why.
  private func remarks(on user: DataGraph.User, _ policy: StandbyPolicy) -> [(target: String, text: String)] {
    let spec = user.service.spec
    let targets = (spec.dataMounts.map(\.target) + user.uses.map(\.target)).distinct(by: \.self)
    return targets.compactMap { target in
      let record = user.uses.first { $0.target == target }.map { graph.outermost($0.record) }
      let mount = spec.task.container.mount(at: target)
      let isCopied = {
        guard let record, record.obstacleToStandby == nil else { return false }
        return StandbyPlacement([record], graph: graph, in: view).policy != nil
      }
      if spec.declinesStandby(at: target) {
        let text = "'standby: false' has no effect: it is copied with the other data that fails over with the service"
        return isCopied() ? (target, text) : nil
      }
      guard spec.defaultStandby(at: target) != nil else { return nil }
      if mount?.readOnly == true { return isCopied() ? nil : (target, Self.skipping("it is only read")) }
      if record == nil, mount?.kind == .bind { return (target, Self.skipping(ClusterVolume.absolutePathObstacle)) }
      switch coverage(by: policy, of: record, user) {
      case .skipped(let reason): return (target, Self.skipping(reason))
      case .manual(let reason): return (target, "the default standby fails over only by command: \(reason)")
      case .whole:
        guard let node = policy.node, view.node(node) == nil else { return nil }
        return (target, "the default standby goes to another node, because node \(node) does not exist")
      }
    }
  }

  /// Why the `VOLUME` paths of the service's image would get no standby, as long as no task has reported those paths.
  private func lackForUnknownVolumes(of service: ClusterService) -> String? {
    if service.spec.isDisposable { return nil }
    let isKnown = view.tasks(ofService: service.id).contains {
      $0.spec.container.image == service.spec.task.container.image && $0.status.state >= .running
    }
    return isKnown || view.nodes.count(where: \.isWorker) > 1 ? nil : StandbyPlacement.noSecondWorker
  }

  /// - Parameter record: nil for a volume that the slot's first task will create.
  private func coverage(by policy: StandbyPolicy, of record: ClusterVolume?, _ user: DataGraph.User) -> Coverage {
    if user.slot == 0 { return .skipped(reason: "a global service has its own data on each node") }
    if let obstacle = record?.obstacleToStandby ?? record?.obstacleToStandby(for: user) {
      return .skipped(reason: obstacle)
    }
    let current = record.flatMap(establishedPolicy)
    if current != nil, policy.failover != .auto { return .whole }
    if current?.failover == .auto, changed.isEmpty { return .whole }
    // A change here would overwrite what `volume update` has set.
    if current != nil, changed.isEmpty, record?.standby != record?.declaredStandby { return .manual(reason: "") }
    let placement = StandbyPlacement(
      record.map { [$0] } ?? [], user: record == nil ? user : nil, graph: graph, in: view)
    if current == nil {
      let lack = placement.lackOfNode(for: policy, isLasting: true)
      if let reason = lack ?? record.flatMap({ obstacleToBeginning($0, user) }) { return .skipped(reason: reason) }
    }
    guard let reason = placement.refusal(of: policy) else { return .whole }
    // An obstacle that predates the command is a fault of the cluster, which `status` must keep reporting.
    if current?.failover == .auto, let old = record.flatMap({ base.volume($0.id) }),
      StandbyPlacement([old], in: base).refusal(of: policy) != nil
    {
      return .whole
    }
    return .manual(reason: reason)
  }

  /// The record's present policy, if its standby has begun or `volume update` has overridden the declared one.
  private func establishedPolicy(of record: ClusterVolume) -> StandbyPolicy? {
    guard record.standby != record.declaredStandby || view.standbyGroup(of: record.id) != nil else { return nil }
    return record.declaredStandby ?? record.standby
  }

  /// A standby ties a slot to its anonymous volume, so it must not begin for a volume that the slot is leaving.
  private func obstacleToBeginning(_ record: ClusterVolume, _ user: DataGraph.User) -> String? {
    if let node = record.nodeID, !view.isReady(node) { return "its node \(node) is down" }
    guard record.owner?.isOf(user.service) == true else { return nil }
    let data = MountResolver(view).slotData(DataSlot(user.service, user.slot))
    let isMounted = (data.pinned + data.anonymous).contains { $0.id == record.id } && data.home.node == record.nodeID
    return isMounted ? nil : "the next task will not mount its present anonymous volume"
  }
}
