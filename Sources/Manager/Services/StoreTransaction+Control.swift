package import ClusterModel
package import ClusterStore
import OCI
import Orchestration

extension StoreTransaction {
  /// - Throws: `failedPrecondition` when one of its tasks is on a worker that would ignore this.
  package mutating func control(
    _ old: ClusterService, _ action: ServiceControl.Action, grace: Duration?, now: Timestamp
  ) throws {
    var service = old
    try service.requireChangeable()
    service.request(action, grace: grace)
    for task in view.tasks(ofService: service.id) where task.desiredState == .running {
      let node = task.nodeID.flatMap(view.node)
      if let node, node.description.featureLevel < .commands, action != .start {
        throw WarrenError(
          .failedPrecondition,
          "\(task.displayName) is on node \(node.id), whose version cannot \(action) it; nothing was changed; "
            + "upgrade that node")
      }
      if action == .restart, task.hasGivenUp, !old.pulledDigest.isEmpty, old.imageDigests[old.revision] == nil {
        throw WarrenError(
          .failedPrecondition,
          "\(task.displayName) has ended, and an archive has replaced its image; nothing was restarted; "
            + "deploy the new image, or name only the other services")
      }
      if task.hasGivenUp, !service.control.isStopped { try runAgain(task, now: now) }
    }
    if action != .start { try stopJobRuns(of: service, now: now) }
    if service != old { try put(service) }
  }

  /// A deploy retries what has failed, and starts a server again that has exited with 0. A job that has succeeded
  /// runs again only when it changes.
  mutating func startEndedTasks(of service: ClusterService, now: Timestamp) throws {
    let spec = service.spec
    let isJob =
      !spec.task.followsCompose || spec.task.restart.condition == .none
      || view.services.contains { $0.spec.startsAfterCompletion.contains(spec.name) }
    for task in view.tasks(ofService: service.id) where task.desiredState == .running && !service.isRolling {
      if task.status.state == .failed || task.status.state == .complete && !isJob { try runAgain(task, now: now) }
    }
  }

  /// A task that has ended never runs again, so its slot gets a new one.
  private mutating func runAgain(_ ended: ClusterTask, now: Timestamp) throws {
    var task = ended
    task.desiredState = .shutdown
    task.retiredAt = now
    try put(task)
  }

  /// An archive has replaced an image. The next deploy of a stack that runs it takes the new one, as after a pull.
  package mutating func noteLoad(of image: NodeImage) throws {
    guard view.supports(.commands), let reference = try? ImageReference(image.reference) else { return }
    for var service in view.services where service.spec.stack != nil && service.imageDigests[service.revision] == nil {
      guard (try? ImageReference(service.spec.task.container.image)) == reference else { continue }
      service.pulledDigest = image.digest
      try put(service)
    }
  }

  /// Notes what a service's tag means now. A service that does not exist yet, or has another image, needs no note:
  /// its next revision resolves the tag anyway.
  package mutating func notePull(of reference: String, digest: String, for name: String) throws {
    guard var service = view.service(named: name), let pinned = service.imageDigests[service.revision],
      (try? ImageReference(service.spec.task.container.image)) == (try? ImageReference(reference))
    else { return }
    service.pulledDigest = digest == pinned ? "" : digest
    if service != view.service(service.id) { try put(service) }
  }
}
