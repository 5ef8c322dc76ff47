package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

/// What a service waits for before its tasks start.
package enum StartGate {
  /// The names of the services that this service is waiting for, before it can start its first tasks or be updated.
  package static func blockers(of service: ClusterService, in view: StoreView) -> [String] {
    guard service.mayWaitForOthers, !service.deleting else { return [] }
    let ordered = startBlockers(of: service, in: view).map(\.spec.name)
    let awaited = service.awaitedJobs.filter { $0.revision == service.revision && !hasRun($0, in: view) }.map(\.job)
    return ordered + awaited.filter { !ordered.contains($0) }
  }

  /// The names of the services that this one needs healthy, although they have no health check. Compose refuses that.
  /// Here they count as healthy once they have stayed up for their monitor time.
  static func uncheckedDependencies(of service: ClusterService, in view: StoreView) -> [String] {
    guard service.spec.task.followsCompose else { return [] }
    return service.spec.startsAfterHealthy.filter { name in
      !service.spec.startsAfterOptional.contains(name)
        && view.service(named: name).map(view.wantedTasks)?.contains { $0.readinessCheck == nil } == true
    }
  }

  /// When the `uncheckedDependencies` of a service that is about to start will have stayed up for long enough.
  static func earliestStart(of service: ClusterService, in view: StoreView) -> Timestamp? {
    guard service.isMeantToRun, service.waitsToStart || service.appliedControl.isStopped || service.isUpdatingInOrder
    else { return nil }
    return uncheckedDependencies(of: service, in: view).compactMap(view.service(named:)).flatMap { other in
      view.wantedTasks(of: other).filter { $0.status.state == .running }.map { $0.ranFrom + other.spec.update.monitor }
    }.max()
  }

  /// Whether `service` starts without `other`, which it does not require, and which is stopped or has failed.
  static func skips(_ other: ClusterService, for service: ClusterService, in view: StoreView) -> Bool {
    service.spec.startsAfterOptional.contains(other.spec.name)
      && (other.control.isStopped || hasFailed(other, in: view))
  }

  static func hasFailed(_ service: ClusterService, in view: StoreView) -> Bool {
    if service.rollout?.isPausedByFailure == true || view.currentStep(of: service)?.stepFailure != nil { return true }
    return view.wantedTasks(of: service).contains {
      $0.revision == service.revision && ($0.failsDependants || $0.hasEndedInsteadOfServing)
    }
  }

  /// Whether the deletion must wait for dependent services. In a deleted stack, applications stop before databases.
  static func hasDependantsToStop(_ service: ClusterService, in view: StoreView) -> Bool {
    let name = service.spec.name
    let members = service.spec.stack.map(view.services(ofStack:)) ?? []
    guard members.allSatisfy(\.deleting) else { return false }
    return members.contains { other in
      other.spec.task.followsCompose && other.spec.startsAfter.contains(name)
        && StartOrder.path(from: name, to: other.spec.name) { view.service(named: $0)?.spec.startsAfter ?? [] } == nil
    }
  }

  private static func hasRun(_ awaited: AwaitedJob, in view: StoreView) -> Bool {
    guard let job = view.service(named: awaited.job), !job.deleting, job.spec.mode.replicas != 0 else { return false }
    return job.revision == awaited.jobRevision && hasCompleted(job, in: view)
  }

  private static func startBlockers(of service: ClusterService, in view: StoreView) -> [ClusterService] {
    guard service.waitsToStart || service.isUpdatingAfterJobs || service.isUpdatingInOrder else { return [] }
    let jobs = service.spec.startsAfterCompletion
    return service.spec.startsAfter.compactMap { name in
      guard let other = view.service(named: name), !other.deleting, !skips(other, for: service, in: view) else {
        return nil
      }
      if other.isDormant, !jobs.contains(name) { return nil }
      if jobs.contains(name) ? hasCompleted(other, in: view) : isReady(other, for: service, as: name, in: view) {
        return nil
      }
      // Do not wait within a dependency cycle. Cycles are normally refused, but two concurrent changes can create one
      // that neither of them sees.
      return StartOrder.path(from: other.spec.name, to: service.spec.name, { waiters($0, in: view) }) == nil
        ? other : nil
    }
  }

  /// - Throws: `invalidArgument` when the service would wait for itself.
  package static func refuseStartCycle(of service: ClusterService, in view: StoreView) throws(WarrenError) {
    try StartOrder.refuseCycle(from: service.spec.name) { view.service(named: $0)?.spec.startsAfter ?? [] }
  }

  /// Whether `other` is ready for `service`. An update waits only for a dependency that is new, updating or failed.
  private static func isReady(
    _ other: ClusterService, for service: ClusterService, as name: String, in view: StoreView
  ) -> Bool {
    let isUpdating = other.rollout.map { $0.state == .running || $0.isPausedByFailure } ?? false
    let isChanging = service.spec.task.followsCompose && (other.waitsToStart || isUpdating)
    guard service.waitsToStart || isChanging else { return true }
    let needsHealth = !service.spec.startsAfterStart.contains(name)
    return hasStarted(other, in: view) { task in
      if isChanging, task.revision != other.revision { return false }
      guard needsHealth else { return task.hasRun }
      return task.hasStarted && !(service.spec.task.followsCompose && task.hasEndedInsteadOfServing)
    }
  }

  /// Whether each slot of the service has a task that satisfies `counts`.
  static func hasStarted(_ service: ClusterService, in view: StoreView, counts: (ClusterTask) -> Bool) -> Bool {
    if service.waitsToStart { return false }
    if service.spec.schedule != nil { return true }
    let wanted = view.wantedTasks(of: service)
    switch service.spec.mode {
    case .replicated(let replicas):
      // A task on a node that is down counts only if it has completed, since nobody knows whether it still runs.
      let started = wanted.filter {
        counts($0) && ($0.status.state == .complete || $0.nodeID.flatMap(view.node)?.state != .down)
      }
      return Set(started.map(\.slot)).count >= replicas
    case .global:
      let present = wanted.filter { !view.isOnDownNode($0) }
      return !present.isEmpty && present.allSatisfy(counts)
    }
  }

  /// Whether every task of the service's current revision has completed successfully.
  static func hasCompleted(_ service: ClusterService, in view: StoreView) -> Bool {
    // Nothing waits for a scheduled job, whose next run may be a month away.
    if service.spec.schedule != nil { return true }
    let done = view.wantedTasks(of: service).filter { $0.revision == service.revision }
    return !service.waitsToStart && done.count >= service.spec.mode.replicas ?? 1
      && done.allSatisfy { $0.status.state == .complete }
  }

  private static func waiters(_ name: String, in view: StoreView) -> [String] {
    view.service(named: name).flatMap { $0.waitsToStart || $0.isUpdatingInOrder ? $0.spec.startsAfter : nil } ?? []
  }
}

extension StoreView {
  /// See `ClusterService.currentStep(among:)`.
  package func currentStep(of service: ClusterService) -> ClusterTask? {
    service.awaitsSteps ? service.currentStep(among: runs(ofService: service.id)) : nil
  }
}

extension ClusterTask {
  /// Whether a task with a health check has exited with status 0, as when a database forks into the background.
  var hasEndedInsteadOfServing: Bool { status.state == .complete && readinessCheck != nil }
}
