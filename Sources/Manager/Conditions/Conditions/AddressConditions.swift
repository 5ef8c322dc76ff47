package import ClusterModel
package import ClusterStore
import Ingress
import ManagerCore

/// Reports a floating address that no node or several nodes hold, and nodes that cannot take the address.
package enum AddressConditions {
  /// How long several nodes may hold the floating address before that is reported. A node that lost power still appears
  /// to hold the address, along with the new holder, until the leader marks the node as down.
  static let settlingTime = Duration.seconds(30)

  static func find(_ inputs: ConditionInputs) -> [Condition] {
    let view = inputs.view
    guard let address = view.cluster?.ingress?.address else { return [] }
    let unable = "cannot hold the floating address \(address.ip)"
    let missing = AddressProjection.addressNodes(.keepalivedMissing, in: view).map {
      $0.warning(
        "keepalived-down", "\(unable): keepalived is not installed", next: "on \($0.id): apt-get install keepalived")
    }
    let failed = AddressProjection.addressNodes(.failed, in: view).map {
      $0.warning("keepalived-down", unable, detail: $0.description.floatingAddress?.detail ?? "")
    }
    return [conflict(address, inputs), unheld(address, inputs)].compactMap(\.self) + missing + failed
  }

  private static func conflict(_ address: FloatingAddress, _ inputs: ConditionInputs) -> Condition? {
    let holders = AddressProjection.addressNodes(.holding, in: inputs.view)
    guard holders.count > 1, let since = holders.map(\.meta.updatedAt).max() else { return nil }
    var condition = Condition(
      "address-conflict", .critical, .cluster, since: since,
      summary: "several nodes hold the floating address \(address.ip): \(holders.map(\.id).abridgedList)",
      nextStep: "allow VRRP (IP protocol 112) between them; 'warren doctor' on each names a firewall that drops it")
    condition.nodes = holders.map(\.id)
    return settled(condition, inputs)
  }

  private static func unheld(_ address: FloatingAddress, _ inputs: ConditionInputs) -> Condition? {
    let view = inputs.view
    guard AddressProjection.addressNodes(.holding, in: view).isEmpty else { return nil }
    let backups = AddressProjection.addressNodes(.backup, in: view)
    var condition = Condition(
      "address-unheld", .critical, .cluster, since: inputs.now,
      summary: "no node holds the floating address \(address.ip)",
      nextStep: "a node on \(address.subnet) needs keepalived and a ready proxy; "
        + "see: warren service ps \(IngressProxy.service)",
      actions: [SuggestedAction(.tasks, IngressProxy.service)])
    condition.services = [IngressProxy.service]
    if backups.isEmpty { return condition }
    // keepalived keeps running when the daemon stops, so a node marked as down may still send VRRP advertisements.
    let silent = view.nodes.filter { $0.state == .down }
      .filter { [.holding, .backup].contains(AddressProjection.addressState(of: $0, in: view)) }
    // Date the condition by the latest update of any worker, which may be the node that last held the address.
    let members = view.nodes.filter(\.isWorker)
    condition.since = members.map(\.meta.updatedAt).max() ?? inputs.now
    if !silent.isEmpty { return settled(stale(address, on: silent.map(\.id), since: condition.since), inputs) }
    condition.actions = []
    condition.nextStep = "see keepalived's lines in the system log of \(backups.map(\.id).abridgedList)"
    return settled(condition, inputs)
  }

  private static func stale(_ address: FloatingAddress, on nodes: [NodeID], since: Timestamp) -> Condition {
    Condition(
      "address-stale", .critical, .cluster, since: since,
      summary: "the floating address \(address.ip) seems to be held by a node that is down (\(nodes.abridgedList)), "
        + "whose proxy does not reach tasks that were started since",
      nextStep: "start Warren there or restore its link to the managers; or shut that machine down")
  }

  private static func settled(_ condition: Condition, _ inputs: ConditionInputs) -> Condition? {
    inputs.onsets[condition.id] != nil || condition.since + settlingTime <= inputs.now ? condition : nil
  }

  /// The floating address's conditions, as one line of text each.
  package static func addressProblems(now: Timestamp, in view: StoreView) -> [String] {
    find(ConditionInputs(view: view, now: now)).map {
      [$0.summary, $0.detail, $0.nextStep].filter { !$0.isEmpty }.joined(separator: "; ")
    }
  }
}
