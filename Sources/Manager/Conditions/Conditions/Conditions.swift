import ClusterModel
import ClusterStore
import ManagerCore

/// Computes the cluster's current problems: the single list that `warren status`, alerts, metrics and the dashboard
/// use. Pure.
enum Conditions {
  /// The rules that find conditions. To add a kind of condition, add its function to this list.
  private static var rules: [(ConditionInputs) -> [Condition]] {
    [
      IngressConditions.find, IngressConditions.outdatedProxy, HTTPSConditions.find, FailoverConditions.find,
      ManagerConditions.find, NodeConditions.find, ServiceConditions.find, CertificateConditions.find,
      BackupConditions.find, StandbyConditions.find, failingReceivers, lostData, unfinishedRestore,
      AddressConditions.find, UpdateConditions.find, OverdueConditions.find, FollowConditions.find,
      CopyWatch.conditions, MountConditions.find, VersionConditions.find, \.failingLoops,
    ]
  }

  /// - Returns: all current conditions, the critical ones first. It includes those that a disk's condition explains.
  static func find(_ inputs: ConditionInputs) -> [Condition] {
    let view = inputs.view
    let silenced = Set(AlertRules.silences(at: inputs.now, in: view).map(\.subject))
    let open = view.alertReceivers.flatMap(\.notices).filter { $0.endedAt == nil }.map(\.condition)
    let onsets = inputs.onsets.merging(open.map { ($0.id, $0.since) }, uniquingKeysWith: min)
    var conditions: [Condition] = []
    for var condition in rules.flatMap({ $0(inputs) }) where !isAboutDrill(condition, in: view) {
      condition.since = min(onsets[condition.id] ?? condition.since, inputs.now)
      let stacks = condition.services.compactMap { view.service(named: $0)?.spec.stack }
      condition.stacks = Set(condition.stacks + stacks).sorted()
      condition.isSilenced = condition.isCovered(by: silenced) || isDueToReboot(condition, in: view)
      conditions.append(condition)
    }
    conditions = DiskEffects.fold(conditions, inputs).map { condition in
      var condition = condition
      condition.summary = condition.summary.clipped(toBytes: 700)
      condition.nextStep = condition.nextStep.clipped(toBytes: 700)
      condition.detail = condition.detail.clipped(toBytes: 700)
      return condition
    }
    return conditions.sorted { ($0.rank, $0.since, $0.id) < ($1.rank, $1.since, $1.id) }
  }

  /// Whether the condition is caused by rebooting nodes. Such a condition sends no alerts. It is still listed, so that
  /// the user can see when the quorum is at risk.
  private static func isDueToReboot(_ condition: Condition, in view: StoreView) -> Bool {
    guard condition.subject.kind != "service", condition.kind != "no-quorum" else { return false }
    return !condition.nodes.isEmpty && condition.nodes.allSatisfy { view.node($0)?.isRebooting == true }
  }

  /// Whether the condition is about a service that a restore drill created. The drill reports such failures itself.
  private static func isAboutDrill(_ condition: Condition, in view: StoreView) -> Bool {
    guard condition.subject.kind == "service", let service = view.service(named: condition.subject.name) else {
      return false
    }
    return Drill.stack(labelled: service.spec.labels) != nil
  }

  /// Whether a condition may have disappeared from the list only because its node went down, and not because it was
  /// resolved.
  static func isMasked(_ condition: Condition, in view: StoreView) -> Bool {
    let down = condition.nodes.filter { view.node($0)?.state == .down }
    if down.isEmpty { return false }
    if condition.subject.isNode { return true }
    return condition.services.compactMap(view.service(named:)).contains {
      !ServiceSlots($0, in: view).downNodes.isDisjoint(with: down)
    }
  }

  /// Reports lost volumes that are not restored yet. If their stack is down, no pending task would reveal the loss.
  private static func lostData(_ inputs: ConditionInputs) -> [Condition] {
    let lost = inputs.view.volumes.filter { $0.hold == .lost }
    guard let since = lost.map(\.meta.updatedAt).min() else { return [] }
    var condition = Condition(
      "data-not-restored", .critical, .cluster, since: since,
      summary: "data of lost machines is not restored yet: \(lost.map(\.backupName).abridgedList)",
      nextStep: "if 'warren operation list' shows no restore under way: warren backup restore --lost")
    condition.stacks = lost.flatMap(\.lastUsers).map(\.stack).filter { !$0.isEmpty }
    return [condition]
  }

  private static func unfinishedRestore(_ inputs: ConditionInputs) -> [Condition] {
    let nodes = inputs.view.awaitedNodes
    guard let cluster = inputs.view.cluster, let first = nodes.first else { return [] }
    return [
      Condition(
        "restore-incomplete", .warning, .cluster, since: cluster.restoration?.at ?? inputs.now,
        summary: "new tasks with data wait for nodes that have not answered since the restore: "
          + nodes.map(\.rawValue).abridgedList,
        nextStep: "connect them to this manager; for one that is gone for good: warren node remove \(first) --force")
    ]
  }

  private static func failingReceivers(_ inputs: ConditionInputs) -> [Condition] {
    inputs.view.alertReceivers.compactMap { receiver in
      guard let failure = receiver.failure, failure.count >= 3 else { return nil }
      return Condition(
        "alert-failing", .warning, .alert(receiver.name), since: failure.since,
        summary: "alert \(receiver.name) cannot be delivered: \(failure.reason)",
        nextStep: "warren alert test \(receiver.name)")
    }
  }
}

extension Condition {
  /// The sort key. Cluster and node conditions come before service conditions, which they often cause, so that a
  /// truncated list still shows the likely cause.
  fileprivate var rank: Int {
    (severity == .critical ? 0 : 4) + (["cluster", "node", "service"].firstIndex(of: subject.kind) ?? 3)
  }

  fileprivate func isCovered(by silenced: Set<ConditionSubject>) -> Bool {
    func coversAll(_ subjects: [ConditionSubject]) -> Bool { !subjects.isEmpty && silenced.isSuperset(of: subjects) }
    if silenced.contains(.cluster) || silenced.contains(subject) { return true }
    // Silencing a service does not silence a node's condition. A broken link is silenced if all its remote nodes are.
    if subject.isNode { return coversAll(nodes.map(ConditionSubject.node).filter { $0 != subject }) }
    return coversAll(nodes.map(ConditionSubject.node)) || coversAll(services.map(ConditionSubject.service))
      || coversAll(stacks.map(ConditionSubject.stack))
  }
}
