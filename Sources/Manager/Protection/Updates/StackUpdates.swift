package import ClusterModel
package import ClusterStore
import DataRules
import ManagerCore
import Stacks

/// The transactions of an update. See docs/design/operations.md.
package enum StackUpdates {
  private static let mostTriedDigests = 8

  /// - Parameter update: the update to start. Service names in it may omit the stack's prefix.
  package static func start(
    _ update: StackUpdate, ofStack stack: String, as id: OperationID, in transaction: inout StoreTransaction
  ) throws {
    let view = transaction.view
    if let other = view.unfinishedOperation(.updateStack, of: stack) { throw other.busyError }
    if let restore = view.unfinishedOperation(.restoreBackup, of: RestoreRequest(.stack, name: stack).subject) {
      throw restore.busyError
    }
    var update = update
    update.caller = transaction.caller
    if !update.uncopied.isEmpty, update.stage == .preparing {
      let mounted = view.services(ofStack: stack).flatMap(MountResolver(view).data).map(\.record)
      try UncopiedData.require(update.uncopied, among: mounted, ofStack: stack)
    }
    if update.source == .tags {
      try view.findStack(stack).requireDeployable()
      update.services = try view.findServices(update.services, ofStack: stack).map(\.spec.name)
    }
    try Operations.start(ClusterOperation(id: id, .updateStack(update), subject: stack), in: &transaction)
  }

  /// Returns the reason why the service's image cannot be updated now, or nil if it can.
  package static func obstacle(to service: ClusterService, in view: StoreView) -> String? {
    // Skip a stopped service. Its new image would first run at some later start, when no update is watching for a
    // failure.
    if !service.isMeantToRun { return "it is stopped" }
    let hasFailed =
      service.rollout?.isPausedByFailure == true
      || view.wantedTasks(of: service).contains { task in
        task.revision == service.revision
          && (task.keepsFailing || task.status.state == .failed || task.status.health?.state == .unhealthy)
      }
    return service.isRolling && !hasFailed ? "a rollout of it is not finished" : nil
  }

  /// Throws if a changed service has a task or its data on an outdated node. Its rollout would wait until the update
  /// timed out and blamed the image. The other services wait too, because they may belong to the same release.
  static func requireCurrentNodes(for changes: [StackUpdate.Change], in view: StoreView) throws(WarrenError) {
    let resolver = MountResolver(view)
    for service in changes.map(\.service).compactMap(view.service(named:)) {
      let homes = resolver.data(of: service).filter { $0.isWritten && $0.record.shared == nil }.map(\.record.nodeID)
      let obstacle =
        OutdatedNodes.obstacle(toStopping: view.wantedTasks(of: service), in: view)
        ?? OutdatedNodes.obstacle(toUsing: homes.filter(view.isReady).compactMap(\.self), in: view)
      guard let obstacle else { continue }
      throw WarrenError(
        .failedPrecondition, "\(service.spec.name) cannot be updated; the stack is unchanged; \(obstacle)")
    }
  }

  private static func serving(ofStack stack: String, in view: StoreView) -> [String] {
    ImageChecks.services(ofStack: stack, in: view).filter(view.isServing).map(\.spec.name)
  }

  /// Returns the services that a Compose file's deploy creates or replaces, given the store before and after it.
  static func changes(ofStack stack: String, from old: StoreView, to new: StoreView) -> [StackUpdate.Change] {
    ImageChecks.services(ofStack: stack, in: new).compactMap { service in
      let before = old.service(service.id)
      guard before?.revision != service.revision || before?.spec.task != service.spec.task else { return nil }
      var change = StackUpdate.Change(
        service: service.spec.name, image: service.spec.task.container.image, from: before?.imageDigest ?? "",
        to: service.imageDigest ?? "")
      change.revision = service.revision
      return change
    }
  }

  /// - Throws: unless the stack's services have the templates and images that they had in `basis`.
  static func requireUnchanged(_ stack: String, since basis: StoreView, in transaction: inout StoreTransaction) throws {
    let before = ImageChecks.services(ofStack: stack, in: basis)
    let after = ImageChecks.services(ofStack: stack, in: transaction.view)
    guard before.elementsEqual(after, by: { $0.id == $1.id && $0.revision == $1.revision && $0.control == $1.control })
    else { throw changedMeanwhile(stack) }
    for service in after { try transaction.check(service) }
  }

  /// Deploys the update's new image digests to its services, and moves the update to the `deploying` stage.
  static func deploy(_ operation: ClusterOperation, now: Timestamp, in transaction: inout StoreTransaction) throws {
    guard var update = operation.update else { return }
    for change in update.changes {
      guard let service = transaction.view.service(named: change.service),
        obstacle(to: service, in: transaction.view) == nil,
        service.spec.task.container.image == change.image, service.imageDigest == change.oldDigest
      else { throw changedMeanwhile(operation.subject) }
    }
    try requireCurrentNodes(for: update.changes, in: transaction.view)
    transaction.caller = update.caller
    let digests = update.changes.indexed(by: \.service).mapValues(\.newDigest)
    try ImageDeploy.apply(digests, toStack: operation.subject, now: now, in: &transaction)
    for (index, change) in update.changes.enumerated() {
      update.changes[index].revision = try transaction.view.findService(change.service).revision
    }
    update.serving = serving(ofStack: operation.subject, in: transaction.base)
    update.stage = .deploying
    try extendRollouts(of: update, in: &transaction)
    try transaction.advance(operation.id) { $0.update = update }
  }

  /// Extends each rollout's timeout to that of the update. Otherwise a service's own health checks could fail the
  /// rollout before the update's timeout has passed.
  private static func extendRollouts(of update: StackUpdate, in transaction: inout StoreTransaction) throws {
    for var service in update.changes.map(\.service).compactMap(transaction.view.service(named:)) {
      service.rollout?.patience = update.patience
      try transaction.put(service)
    }
  }

  /// The id of the operation that monitors the deploy after a rehearsal. It is derived, so a retry gets the same id.
  package static func watcher(ofRehearsal id: String) -> OperationID { OperationID("\(id)-deploy") }

  /// Pins a client's deploy to the digests that were rehearsed, and starts an operation that watches the deploy. Call
  /// this in the deploy's transaction, after the deploy.
  package static func watchDeploy(
    ofStack stack: String, rehearsedBy id: String, in transaction: inout StoreTransaction
  ) throws {
    let rehearsal = try transaction.view.findOperation(id)
    guard var update = rehearsal.update, update.source == .file, update.stage == .preparing,
      rehearsal.state == .succeeded, rehearsal.subject == stack,
      transaction.view.operation(watcher(ofRehearsal: id)) == nil
    else { throw WarrenError(.invalidArgument, "operation \(id.quoted) is no unused rehearsal of stack \(stack)") }
    guard transaction.base.stack(stack)?.deploys.last ?? 0 == update.previousDeploy else {
      throw changedMeanwhile(stack)
    }
    let rehearsed = update.changes.indexed(by: \.service)
    for change in changes(ofStack: stack, from: transaction.base, to: transaction.view) {
      let digest = rehearsed[change.service]?.newDigest ?? change.oldDigest
      guard ["", digest].contains(change.newDigest) else { throw changedMeanwhile(stack) }
      var service = try transaction.view.findService(change.service)
      service.imageDigests[service.revision] = digest.isEmpty ? nil : digest
      try transaction.put(service)
    }
    update.changes = changes(ofStack: stack, from: transaction.base, to: transaction.view)
    if transaction.view.stack(stack)?.deploys.last != update.previousDeploy {
      update.serving = serving(ofStack: stack, in: transaction.base)
    }
    for (index, change) in update.changes.enumerated() {
      update.changes[index].ports = rehearsed[change.service]?.ports ?? []
    }
    update.stage = .deploying
    try extendRollouts(of: update, in: &transaction)
    try start(update, ofStack: stack, as: watcher(ofRehearsal: id), in: &transaction)
  }

  /// - Parameter context: used only if the update deployed a Compose file, rather than just new image digests.
  static func rollBack(
    _ operation: ClusterOperation, _ context: Deploy.Context, in transaction: inout StoreTransaction
  ) throws {
    guard let update = operation.update else { return }
    let stack = operation.subject
    transaction.caller = update.caller
    try DeployHistory.markCurrentAsFailed(ofStack: stack, in: &transaction)
    switch update.source {
    case .tags:
      let digests = update.changes.indexed(by: \.service).mapValues(\.oldDigest)
      try ImageDeploy.apply(
        digests, toStack: stack, restores: update.previousDeploy, now: context.now, in: &transaction)
    case .file:
      var deploy = try Deploy(
        rollingBack: stack, from: update.previousDeploy + 1, to: update.previousDeploy, in: transaction.view,
        sealer: context.sealer, newID: ServiceID.random)
      deploy.isAutomatic = true
      let warnings = try deploy.apply(to: &transaction, context).findings.filter { $0.severity == .warning }
      try transaction.advance(operation.id) { $0.findings += warnings }
    }
    try transaction.advance(operation.id) { $0.update?.stage = .rollingBack }
  }

  /// Records the result in the services' image checks, in the transaction that finishes the update.
  package static func end(_ operation: ClusterOperation, now: Timestamp, in transaction: inout StoreTransaction) throws
  {
    if let restore = operation.restore, restore.rollback != nil, operation.state == .succeeded {
      try forgetFailures(ofStack: restore.name, in: &transaction)
    }
    guard let update = operation.update, update.source == .tags, operation.state != .cancelled else { return }
    let wasDeployed = update.stage != .preparing
    for change in update.changes {
      guard let service = transaction.view.service(named: change.service),
        var check = ImageChecks.last(of: service, in: transaction.view)
      else { continue }
      // A digest in `triedDigests` is not retried, so add it only if the image may be at fault. A full disk or a failed
      // backup does not count.
      if wasDeployed || !update.fault.isEmpty {
        let digests = wasDeployed ? [change.oldDigest, change.newDigest] : [change.newDigest]
        check.triedDigests = (check.triedDigests.filter { !digests.contains($0) } + digests).suffix(mostTriedDigests)
      }
      // A failed rehearsal must not overwrite an earlier deploy failure, whose message advises how to recover the data.
      let earlier = check.hasPendingFailure ? check.failure : nil
      if check.tagDigest == change.newDigest, wasDeployed || earlier?.wasDeployed != true {
        check.failure = operation.failure.map {
          .init(at: earlier?.at ?? now, reason: $0.message.clipped(toBytes: 650), wasDeployed: wasDeployed)
        }
      }
      try ImageChecks.store(check, of: service, in: &transaction)
    }
  }

  /// Clears the recorded update failures after `stack rollback --with-data`, so that Warren stops advising it.
  private static func forgetFailures(ofStack stack: String, in transaction: inout StoreTransaction) throws {
    for service in ImageChecks.services(ofStack: stack, in: transaction.view) {
      guard var check = ImageChecks.last(of: service, in: transaction.view), check.failure != nil else { continue }
      check.failure = nil
      try ImageChecks.store(check, of: service, in: &transaction)
    }
  }

  private static func changedMeanwhile(_ stack: String) -> WarrenError {
    WarrenError(.failedPrecondition, "someone else has changed stack \(stack) meanwhile; try again")
  }
}
