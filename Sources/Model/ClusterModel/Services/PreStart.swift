// The steps of `pre_start` are migrations that belong to one service. Each is a run of that service, so it has the
// service's data, lease and secrets.
//
// 1. The service's first start and each update mark the revision as unprepared. A rollback does not.
// 2. When the planner would create a task of that revision, it starts the next step instead. With stop-first order the
//    old task has stopped by then, as in Compose.
// 3. The mark is removed when the last step has completed. So no restart, scaling or failover runs a step again.
// 4. A failed step blocks the revision until a deploy or a start removes the steps' runs. They then begin anew.
extension ClusterService {
  package var awaitsSteps: Bool { unpreparedRevisions.contains(revision) }

  package mutating func requireSteps() {
    if !spec.task.container.options.preStart.isEmpty { unpreparedRevisions.insert(revision) }
  }

  /// The run of the furthest step that has begun; nil if none has, or if the current revision is prepared.
  package func currentStep(among runs: some Sequence<ClusterTask>) -> ClusterTask? {
    guard awaitsSteps else { return nil }
    return runs.filter { $0.isStep && $0.revision == revision && $0.desiredState != .remove }
      .max { $0.run?.step ?? 0 < $1.run?.step ?? 0 }
  }
}

extension ClusterTask {
  package var isStep: Bool { run?.step ?? 0 > 0 }

  /// Why the task, a step of `pre_start`, has failed. Nil if it has completed, or still may.
  package var stepFailure: String? {
    guard let run, status.state != .complete, status.state.isTerminal || !isMeantToRun else { return nil }
    return "pre_start[\(run.step - 1)] failed: \(status.message.isEmpty ? "it was stopped" : status.message)"
  }

  /// Turns a run of the service's template into a step. As in Compose, the step has the service's settings, apart
  /// from the command and what it overrides.
  mutating func become(_ step: LifecycleHook) {
    if !step.image.isEmpty {
      spec.container.image = step.image
      imageDigest = ""
      // A service that Warren has built has the policy `never`, which is not meant for other images.
      if spec.container.options.pullPolicy == .never { spec.container.options.pullPolicy = .missing }
    }
    step.settings?.apply(to: &spec)
    spec.reservations = Resources()
    spec.container.args = step.command
    if !step.user.isEmpty { spec.container.user = step.user }
    if !step.workingDirectory.isEmpty { spec.container.workingDirectory = step.workingDirectory }
    spec.container.env += step.env
    spec.container.options.unsetEnv.removeAll(where: step.env.map(\.keyAndValue.key).contains)
    if step.isPrivileged { spec.container.options.isPrivileged = true }
    spec.container.options.postStart = []
    spec.container.options.preStop = []
  }
}

extension ContainerSpec {
  /// The images that steps of `pre_start` run in place of the service's.
  package var stepImages: [String] { options.preStart.map(\.image).filter { !$0.isEmpty } }
  package var hasPrivilegedStep: Bool {
    options.preStart.contains { $0.isPrivileged || $0.settings?.isPrivileged == true }
  }
  /// The capabilities that the container or one of its steps adds.
  package var addedCapabilities: [String] { capAdd + options.preStart.flatMap { $0.settings?.capAdd ?? [] } }
}
