package import ClusterModel
package import ClusterStore
import DataRules
import ManagerCore
import OCI
import Orchestration

package enum ControlRules {
  /// The services that an action on a whole stack covers. Those that were never started, such as the ones that `compose
  /// run` creates, are left out, unless the stack has no others.
  package static func services(
    ofStack name: String, for action: ServiceControl.Action, in view: StoreView
  ) throws -> [ClusterService] {
    let all = view.services(ofStack: name).filter { !$0.deleting }.sorted(on: \.spec.name)
    if all.isEmpty { throw WarrenError(.notFound, "there is no stack \(name); see: warren stack list") }
    let started = all.filter { !$0.wasNeverStarted }
    let covered = action == .restart ? all.filter(\.restartsWithStack) : started.isEmpty ? all : started
    if covered.isEmpty { throw WarrenError(.failedPrecondition, "stack \(name) has no service to \(action)") }
    return covered
  }

  package static func control(
    _ old: ClusterService, _ action: ServiceControl.Action, grace: Duration?, signal: String = "", now: Timestamp,
    in transaction: inout StoreTransaction
  ) throws {
    var service = old
    try service.requireChangeable()
    // As in Docker, a container that was only created stays so.
    if action == .stop, service.control.isOnlyCreated { return }
    service.request(action, grace: grace, signal: signal)
    if !service.control.isStopped { try PortLoans.requireReturned(to: service, in: transaction.view) }
    for task in transaction.view.wantedTasks(of: service) {
      if action == .restart, task.hasGivenUp, !old.pulledDigest.isEmpty, old.imageDigests[old.revision] == nil {
        throw WarrenError(
          .failedPrecondition,
          "\(task.displayName) has ended, and an archive has replaced its image; nothing was restarted; "
            + "deploy the new image, or name only the other services")
      }
      if task.hasGivenUp, !service.control.isStopped { try runAgain(task, now: now, in: &transaction) }
    }
    if action != .start { try RunEnd.stopJobRuns(of: service, now: now, in: &transaction) }
    if !service.control.isStopped { try RunEnd.retryFailedSteps(of: service, now: now, in: &transaction) }
    if service != old { try transaction.put(service) }
  }

  /// On a deploy, replaces failed tasks, and server tasks that have exited with status 0. A completed job is not rerun.
  static func startEndedTasks(
    of service: ClusterService, now: Timestamp, in transaction: inout StoreTransaction
  ) throws {
    try RunEnd.retryFailedSteps(of: service, now: now, in: &transaction)
    let spec = service.spec
    let isJob =
      !spec.task.followsCompose || spec.task.restart.condition == .none
      || transaction.view.services.contains { $0.spec.startsAfterCompletion.contains(spec.name) }
    for task in transaction.view.wantedTasks(of: service) where !service.isRolling {
      if task.status.state == .failed || task.status.state == .complete && !isJob {
        try runAgain(task, now: now, in: &transaction)
      }
    }
  }

  /// Retires the task, so that its slot gets a new task. A task that has ended never runs again.
  private static func runAgain(_ ended: ClusterTask, now: Timestamp, in transaction: inout StoreTransaction) throws {
    var ended = ended
    ended.leavesFiles = ended.spec.followsCompose
    try VolumeRecords.stop([ended], now: now, in: &transaction)
  }

  /// Restarts those of a deploy's running services that ask for it when the deploy replaces one of their dependencies.
  /// - Parameter before: the state before the deploy.
  static func restartDependants(
    among ids: [ServiceID], since before: StoreView, in transaction: inout StoreTransaction
  ) throws -> [Finding] {
    let services = ids.compactMap(transaction.view.service)
    let replaced = services.filter { before.service($0.id)?.revision ?? $0.revision != $0.revision }.map(\.spec.name)
    var findings: [Finding] = []
    for var service in services where !replaced.contains(service.spec.name) {
      guard let cause = service.spec.restartsWith.first(where: replaced.contains),
        before.service(service.id)?.control.isStopped == false, !service.control.isStopped,
        transaction.view.wantedTasks(of: service).contains(where: { $0.hasRun && !$0.status.state.isTerminal })
      else { continue }
      service.request(.restart)
      service.control.awaitsUpdates = true
      try transaction.put(service)
      let object = ObjectName(.service, service.spec.name)
      findings.append(Finding(.updated, object, text: "\(object) is restarted, because \(cause) is replaced"))
    }
    return findings
  }

  /// Records that a loaded archive has replaced an image, so that the next deploy uses the new image, as after a pull.
  package static func noteLoad(of image: NodeImage, in transaction: inout StoreTransaction) throws {
    guard let reference = try? ImageReference(image.reference) else { return }
    let loaded = transaction.view.imageRecord(of: image.reference)?.digests ?? [image.digest]
    for var service in transaction.view.services where service.spec.stack != nil {
      guard (try? ImageReference(service.spec.task.container.image)) == reference else { continue }
      service.pulledDigest = loaded.contains(service.imageDigest ?? "") ? "" : image.digest
      if service != transaction.view.service(service.id) { try transaction.put(service) }
    }
  }

  /// Records the digest that the service's image tag points to after a pull. Does nothing for a new service or a
  /// different image name, because a deploy resolves the tag anyway in those cases.
  package static func notePull(
    of reference: String, digest: String, for name: String, in transaction: inout StoreTransaction
  ) throws {
    guard var service = transaction.view.service(named: name), let pinned = service.imageDigests[service.revision],
      (try? ImageReference(service.spec.task.container.image)) == (try? ImageReference(reference))
    else { return }
    service.pulledDigest = digest == pinned ? "" : digest
    if service != transaction.view.service(service.id) { try transaction.put(service) }
  }
}
