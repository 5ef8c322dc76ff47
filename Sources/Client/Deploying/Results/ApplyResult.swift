import ClusterModel
import WarrenAPI
package import WarrenProto

/// The effect of a deploy on one service.
package struct ApplyResult: Sendable {
  package var service: Warren_V1_Service
  var effect = Warren_V1_ServiceEffect.replaced

  package init(service: Warren_V1_Service, effect: Warren_V1_ServiceEffect = .replaced) {
    self.service = service
    self.effect = effect
  }

  var isUnchanged: Bool { effect == .unchanged || effect == .started }

  /// Whether the service's tasks are being replaced, by this change or by an earlier one that has not finished.
  package var isRolling: Bool { service.hasRollout && (effect == .replaced || service.rollout.state != .completed) }

  /// Whether a failure has paused this change's update, or has rolled it back.
  var hasFailedUpdate: Bool {
    guard !isUnchanged, let rollout = try? ClusterService(wire: service).rollout else { return false }
    return rollout.state == .paused && rollout.isPausedByFailure || rollout.isRolledBackByFailure
  }

  /// Describes the change for a dry run.
  /// - Parameter old: the stored service, if it would change.
  func planText(old: ClusterService?, tasks: [ClusterTask], showingValues: Bool = false) throws -> String {
    let spec = try ServiceSpec(wire: service.spec)
    if isUnchanged { return "\(spec.name) stays as it is.\n" }
    guard let old else {
      let lines = try SpecFields.declared(spec, showingValues: showingValues)
      return "\(spec.name) is new:\n" + lines.map { "  \($0)\n" }.joined()
    }
    let plan = RolloutPlan(of: old, to: spec, force: effect == .replaced && spec.task == old.spec.task)
    let lines = try plan.text(tasks: tasks, showingValues: showingValues).split(separator: "\n")
    return "\(spec.name) changes:\n" + lines.map { "  \($0)\n" }.joined()
  }

  /// The line for a command that has waited for the new containers, but not for their monitor time.
  var lineWithoutMonitor: String {
    guard !isUnchanged, isRolling, service.rollout.state == .running else { return line(isOver: true) }
    let name = service.spec.name
    return "Update of \(name) has started its containers; old ones may serve until the new ones have stayed up; "
      + "see 'warren service ps \(name)'"
  }

  /// - Parameter isOver: whether the command has waited for the service's rollout to end.
  package func line(isOver: Bool) -> String {
    let name = service.spec.name
    if effect == .created { return "✓ Service created: \(name)" }
    if isUnchanged { return "✓ Service unchanged: \(name)" }
    if isRolling, service.rollout.kind == .rollback {
      return isOver ? "✓ Service rolled back: \(name)" : "Rollback of \(name) has begun"
    }
    if isRolling, !isOver { return "Update of \(name) has begun" }
    return service.rollout.state == .staged
      ? "✓ Update staged: \(name)\n\(service.whatNext.dropLast())" : "✓ Service updated: \(name)"
  }
}

extension ApplyResult {
  /// - Parameter old: the service before the change, or nil if the change created it.
  package init(old: Warren_V1_Service?, new: Warren_V1_Service) throws {
    self.init(service: new, effect: try .init(old: old.map(ClusterService.init(wire:)), new: ClusterService(wire: new)))
  }
}

extension Warren_V1_ApplyServicesResponse {
  package var results: [ApplyResult] { zip(services, effects).map(ApplyResult.init(service:effect:)) }
}
