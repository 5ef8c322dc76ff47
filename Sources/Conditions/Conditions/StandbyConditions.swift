import ClusterModel
import ClusterStore
import DataRules
import ManagerCore
import Protection

/// Standbys that would not help as the user expects. A group is named after its first volume with a policy.
enum StandbyConditions {
  static func find(_ inputs: ConditionInputs) -> [Condition] {
    StandbyStatus.all(in: inputs.view, reports: inputs.replicas, now: inputs.now).flatMap { status -> [Condition] in
      // `FailoverConditions` reports a primary that is down.
      guard inputs.view.isReady(status.group.primary) else { return [] }
      let records = status.placement.records
      guard let name = (records.first { $0.standby != nil } ?? records.first)?.name else { return [] }
      return [copy(status, name, inputs), failover(status, name, inputs)].compactMap(\.self).map { found in
        var condition = found
        let nodes = [status.group.primary, status.group.standbyNode].compactMap(\.self)
        let away = nodes.filter(inputs.view.isLost)
        // So a silence for work on one node covers it.
        condition.nodes = away.isEmpty ? nodes : away
        condition.services = status.placement.services.map(\.spec.name)
        return condition
      }
    }
  }

  private static func copy(_ status: StandbyStatus, _ name: String, _ inputs: ConditionInputs) -> Condition? {
    let age = status.replica?.age ?? .zero
    let summary: String
    switch status.state {
    case .ok, .pending, .promoting: return nil
    case .missing: summary = "volume \(name) has no standby"
    case .failing: summary = "the standby of volume \(name) is not being updated"
    case .old: summary = "the standby of volume \(name) is \(DurationText.format(age)) old"
    }
    let isTooOld = status.state == .old && age > status.group.policy.maxLoss
    var condition = Condition(
      "standby-\(status.state.rawValue)", isTooOld ? .critical : .warning, ConditionSubject("volume", name),
      incident: "standby", since: status.state == .old ? inputs.now + (status.oldAfter - age) : inputs.now,
      summary: "\(summary): \(status.cause)",
      nextStep: "warren volume inspect \(name)")
    condition.detail = status.report?.problem ?? ""
    return condition
  }

  private static func failover(_ status: StandbyStatus, _ name: String, _ inputs: ConditionInputs) -> Condition? {
    guard let obstacle = status.failoverObstacle, status.state != .promoting else { return nil }
    var condition = Condition(
      "standby-unusable", .warning, ConditionSubject("volume", name), since: inputs.now,
      summary: "volume \(name) could not fail over\(status.wantsAuto ? " automatically" : ""): \(obstacle)",
      nextStep: "warren volume inspect \(name)")
    condition.detail = status.report?.imageProblem ?? ""
    return condition
  }
}
