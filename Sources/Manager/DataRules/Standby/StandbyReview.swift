import ClusterModel
import ClusterStore
import ManagerCore
import Orchestration

/// Checks how a change to services affects the standby copies of their volumes. Pure.
enum StandbyReview {
  /// Stores the services' standby policies. Problems that predate the change are allowed, so an urgent fix can deploy.
  /// - Throws: `failedPrecondition` if the change enables an automatic failover that cannot work, or breaks one.
  static func apply(to ids: [ServiceID], in transaction: inout StoreTransaction) throws -> [Finding] {
    guard transaction.view.usesStandbys else { return [] }
    try StandbyPolicies.adoptDeclaredStandbys(changed: ids, in: &transaction)
    let graph = DataGraph(transaction.view)
    let before = DataGraph(transaction.base)
    var findings: [Finding] = []
    var reviewed: [ServiceID: Set<Int>] = [:]
    for user in graph.users where ids.contains(user.service.id) {
      try checkDeclarations(of: user, in: transaction)
      if reviewed[user.service.id]?.contains(user.slot) == true { continue }
      let placement = StandbyPlacement([], user: user, graph: graph, in: transaction.view)
      for other in placement.users { reviewed[other.service.id, default: []].insert(other.slot) }
      if placement.services.contains(where: \.spec.asksForWAL), let obstacle = placement.obstacleToWAL {
        throw WarrenError(
          .failedPrecondition, "\(placement.title) cannot have that standby, so nothing was changed; \(obstacle)")
      }
      let earlier = placement.records.map(\.id).compactMap(transaction.base.volume)
      let old = StandbyPlacement(earlier, user: user, graph: before, in: transaction.base)
      for text in try review(placement, after: old, in: transaction.view) {
        if findings.contains(where: { $0.text == text }) { continue }
        findings.append(Finding(.standby, ObjectName(.service, user.service.spec.name), text: text))
      }
    }
    let affected = Set(ids).union(reviewed.keys).compactMap(transaction.view.service).filter { !$0.deleting }
    return findings + StandbyDefaults(transaction, graph: graph, changed: ids).findings(about: affected)
  }

  /// Warns of problems that would make the standby copy useless in an outage.
  static func warnings(about policy: StandbyPolicy, _ placement: StandbyPlacement, in view: StoreView) -> [String] {
    var texts: [String] = []
    if let lack = placement.lackOfNode(for: policy, isLasting: false) {
      texts.append("no node can take over \(placement.title): \(lack)")
    }
    if let node = placement.namedNode(by: policy) ?? placement.bestNode(for: policy),
      let obstacle = placement.hardwareObstacle(on: node)
    {
      texts.append("a service would not start after a failover of \(placement.title): \(obstacle)")
    }
    // For an existing standby, `warren status` already reports whether a backup of the cluster state includes it.
    let isNew = placement.records.allSatisfy { view.standbyGroup(of: $0.id)?.standbyNode == nil }
    if let node = view.onlyManager, node.isWorker, isNew || view.backupDestinations.isEmpty,
      [node.id, nil].contains(placement.primary)
    {
      texts.append(
        "if \(placement.title) is lost with node \(node.id), the only manager, its standby can be used only with a "
          + "backup of the cluster's state that is made from now on; see 'warren backup add' and 'warren backup run'")
    }
    guard policy.failover == .auto else {
      if let tie = placement.tie { texts.append("a failover of \(placement.title) would leave data behind: \(tie)") }
      return texts
    }
    let current = placement.records.lazy.compactMap { view.standbyGroup(of: $0.id)?.standbyNode }.first
    if let obstacle = placement.obstacleToAuto {
      texts.append("\(placement.title) cannot fail over automatically: \(obstacle)")
    } else if placement.primary == nil {
      let fitting = view.nodes.map(\.id).filter { placement.lastingObstacle(on: $0) == nil }
      let vital = fitting.filter { !view.quorumSurvives($0) }
      // Predict the standby node. The scheduler puts the data on a node that the quorum does not depend on. If there is
      // at most one such node, the standby must go to a manager that the quorum needs.
      let node = placement.namedNode(by: policy) ?? (fitting.count - vital.count < 2 ? vital.min() : nil)
      if let node, vital.contains(node) { texts.append(placement.warning(aboutVital: node)) }
    } else if let node = placement.namedNode(by: policy) ?? current ?? placement.bestNode(for: policy),
      !view.quorumSurvives(node)
    {
      texts.append(placement.warning(aboutVital: node))
    }
    return texts
  }

  private static func review(
    _ placement: StandbyPlacement, after old: StandbyPlacement, in view: StoreView
  ) throws(WarrenError) -> [String] {
    var texts = placement.records.filter { $0.declaredStandby != nil && $0.declaredStandby != $0.standby }.map {
      "the standby of volume \($0.name) stays as 'warren volume update' set it, until its settings in the file change"
    }
    guard let policy = placement.upcomingPolicy else {
      if old.policy == nil || placement.records.isEmpty { return texts }
      let isKept = placement.records.compactMap { view.standbyGroup(of: $0.id) }.contains(where: view.isStranded)
      return ["\(old.title) \(isKept ? "keeps its standby only until its node is back" : "no longer has a standby")"]
    }
    if let obstacle = placement.refusal(of: policy), old.upcomingPolicy.flatMap(old.refusal) == nil,
      !placement.isAutoOnlyByDefault
    {
      throw WarrenError(
        .failedPrecondition,
        "\(placement.title) would not fail over automatically, so nothing was changed; \(obstacle), "
          + "or set its failover to manual")
    }
    if policy != old.upcomingPolicy, placement.records.needNoCopy {
      texts.append(
        placement.fences(with: policy)
          ? "\(placement.title) needs no copy, and its writers fail over automatically, so \(StandbyPolicy.leaseCost)"
          : "\(placement.title) needs no copy; its writers fail over by command, which does not stop the old ones")
    } else if policy != old.upcomingPolicy {
      let interval = DurationText.format(policy.interval)
      if policy.wal != .off, let database = placement.database?.service.spec.name {
        let waits = policy.wal != .async && placement.fences(with: policy)
        texts.append(
          "\(placement.title) gets a standby server of \(database) where one can stream, and else a copy every "
            + "\(interval); " + (waits ? "commits wait for that server if it is near" : StandbyPolicy.walLossWarning))
      } else {
        texts.append("\(placement.title) is copied to a standby every \(interval); \(StandbyPolicy.lossWarning)")
      }
      if policy.failover == .auto {
        texts.append("\(placement.title) fails over automatically, so \(StandbyPolicy.leaseCost)")
      } else if placement.fences(with: policy) {
        texts.append("\(placement.title) fails over by itself if that loses nothing, so \(StandbyPolicy.leaseCost)")
      }
      texts.append("for the standby of \(placement.title), \(StandbyPolicy.roomNote)")
    }
    return texts + warnings(about: policy, placement, in: view)
  }

  private static func checkDeclarations(of user: DataGraph.User, in transaction: StoreTransaction) throws {
    let spec = user.service.spec
    let known = transaction.base.service(user.service.id)?.spec.standbys
    for (target, policy) in spec.standbys.sorted(on: \.key) where known?[target] != policy {
      let record = user.uses.first { $0.target == target }?.record
      var obstacle =
        record.map(transaction.view.outermost)?.obstacleToStandby
        ?? record?.obstacleToStandby(for: user)
      if record == nil, let mount = spec.task.container.mount(at: target), !mount.readOnly, let path = mount.dataPath,
        DataBindings(transaction.view).paths.relativeRoot(of: path, in: spec.task) == nil
      {
        obstacle = ClusterVolume.absolutePathObstacle
      }
      if let node = policy.node, transaction.view.node(node) == nil {
        obstacle = "node \(node.rawValue.quoted) does not exist; see: warren node list"
      }
      guard let obstacle else { continue }
      throw WarrenError(
        .failedPrecondition, "\(target) of \(spec.name) cannot have that standby, so nothing was changed; \(obstacle)")
    }
  }
}

extension StandbyPlacement {
  fileprivate var title: String {
    let record = records.first { $0.standby != nil } ?? records.first
    return record.map { "volume \($0.name)" } ?? "the data of \(services.map(\.spec.name).abridgedList)"
  }

  fileprivate func fences(with policy: StandbyPolicy) -> Bool {
    guard policy.failover == .lossless else { return policy.failover.hasFence }
    return obstacleToLossless(on: namedNode(by: policy) ?? bestNode(for: policy)) == nil
  }

  fileprivate func warning(aboutVital node: NodeID) -> String {
    "the writers of \(title) stop while node \(node) is away, because it has both the standby and the quorum; "
      + "run three managers"
  }

  /// The standby policy that will apply once the first tasks are placed and the declared volumes have been created.
  fileprivate var upcomingPolicy: StandbyPolicy? {
    let declared = users.flatMap { user in
      user.service.spec.task.container.mounts
        .filter { mount in mount.kind == .volume && !user.uses.contains { $0.target == mount.target } }
        .compactMap { user.service.spec.standbys[$0.target] }
    }
    return StandbyPolicy.strictest(of: records.compactMap(\.standby) + declared)
  }

  /// Whether nothing but the default of a service asks for automatic failover.
  fileprivate var isAutoOnlyByDefault: Bool {
    let own = services.flatMap(\.spec.standbys.values)
    let byCommand = records.filter { $0.standby != $0.declaredStandby }.compactMap(\.standby)
    return services.contains { $0.spec.defaultStandby?.failover == .auto }
      && !(own + byCommand).contains { $0.failover == .auto }
  }

  /// Why the policy's automatic failover cannot work. Nil for a manual one.
  func refusal(of policy: StandbyPolicy) -> String? {
    guard policy.failover == .auto else { return nil }
    if let obstacleToAuto { return obstacleToAuto }
    return lackOfNode(for: policy, isLasting: true).map { "\($0); let a second node run its services" }
  }
}
