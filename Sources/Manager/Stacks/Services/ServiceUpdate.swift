package import ClusterModel
package import ClusterStore
import DataRules
import Ingress
import ManagerCore
import OCI
import WarrenAPI
package import WarrenProto

/// A requested change to a service, validated as far as is possible without the stored service.
package struct ServiceUpdate: Sendable {
  enum Change {
    case scale(to: Int)
    case spec(ServiceSpec)
  }

  let change: Change
  /// The service version on which the change was based; nil accepts any version.
  let version: UInt64?
  /// Whether tasks are replaced even if their template is unchanged.
  private let isForced: Bool
  private var renewsAnonymousVolumes = false
  private var disposal = ClusterVolume.Disposal.trash
  private var releasesPins = false
  /// Whether the spec comes from a file, so that differences of order and spelling do not count as changes.
  private var isDeclared = false
  /// The kind of rollout to use if this update restores one of the service's earlier specs; otherwise nil.
  private var restoration: Rollout.Kind?

  /// The image digest that the service ran with the earlier spec being restored, if known.
  var restoredDigest: String?
  /// - Parameter spec: must already be validated.
  init(to spec: ServiceSpec, version: UInt64, restoration: Rollout.Kind? = nil) {
    change = .spec(spec)
    self.version = version
    isForced = false
    isDeclared = true
    self.restoration = restoration
  }

  package init(_ request: Warren_V1_UpdateServiceRequest) throws(WarrenError) {
    version = request.version == 0 ? nil : request.version
    isForced = request.force || request.renewAnonymousVolumes
    (renewsAnonymousVolumes, releasesPins) = (request.renewAnonymousVolumes, request.releasePins)
    if request.now { disposal = .delete }
    switch (request.hasReplicas, request.hasSpec) {
    case (true, false):
      try ServiceSpec.validate(mode: .replicated(replicas: Int(request.replicas)))
      change = .scale(to: Int(request.replicas))
    case (false, true):
      let spec = try ServiceSpec(wire: request.spec)
      try spec.validate()
      change = .spec(spec)
    case (true, true):
      throw WarrenError(.invalidArgument, "both replicas and a spec are given; they may disagree; give one of the two")
    case (false, false):
      throw WarrenError(
        .invalidArgument, "nothing to change is given; neither replicas nor a spec; give one of the two")
    }
  }

  /// The paths to ask the nodes about before the change; nil if no survey is needed.
  package func pathsToSurvey(for service: ClusterService, in view: StoreView) -> Set<String>? {
    guard case .spec(let spec) = change else { return DataSurvey.pathsToSurvey(for: [service.spec], in: view) }
    return DataSurvey.pathsToSurvey(for: [spec], in: view)
  }

  /// In a scale-down, marks the tasks of the highest slots for removal. The planner sees only slots that have tasks. If
  /// a low slot has just lost its tasks, for example with a removed node, the planner would otherwise drop that slot
  /// and keep a higher one, which has different data.
  private static func keepVacantSlots(
    scaling old: ClusterService, to new: ClusterService, now: Timestamp, in transaction: inout StoreTransaction
  ) throws {
    guard let before = old.spec.mode.replicas, let after = new.spec.mode.replicas, after > 0, after < before else {
      return
    }
    let tasks = transaction.view.tasks(ofService: old.id).filter { $0.desiredState != .remove }
    let slots = Set(tasks.map(\.slot))
    guard !slots.isSuperset(of: 1...after), slots.allSatisfy({ $0 <= before }),
      MountResolver(transaction.view).data(of: old).contains(where: \.isWritten)
    else { return }
    for var task in tasks where task.slot > after {
      task.desiredState = .remove
      task.retiredAt = task.retiredAt ?? now
      try transaction.put(task)
    }
  }

  /// Returns the changed service, which the caller stores.
  package func apply(to old: ClusterService, in transaction: inout StoreTransaction, now: Timestamp) throws
    -> ClusterService
  {
    let name = old.spec.name
    try old.requireChangeable()
    if let version, version != old.meta.version {
      throw WarrenError(
        .conflict,
        "service \(name) was changed by someone else; it is at version \(old.meta.version), not \(version); read it again and repeat the change"
      )
    }
    var new = old
    switch change {
    case .scale(let replicas):
      guard case .replicated = old.spec.mode else {
        throw WarrenError(
          .failedPrecondition,
          "service \(name) cannot be scaled; it is global, one task on every node; add or remove nodes")
      }
      new.spec.mode = .replicated(replicas: replicas)
      try new.spec.validateModeOfJob()
    case .spec(var spec):
      if spec.name.lowercased() != name.lowercased() {
        throw WarrenError(
          .invalidArgument,
          "service \(name) cannot be renamed to \(spec.name); tasks carry the name; create a new service instead")
      }
      if (old.spec.mode == .global) != (spec.mode == .global) {
        throw WarrenError.invalid(
          "the mode of service \(name) cannot be changed", "its tasks are placed by it",
          "delete the service and recreate it")
      }
      if !isDeclared, old.spec.schedule == nil, spec.schedule != nil {
        throw WarrenError(
          .invalidArgument,
          "service \(name) cannot become a scheduled job; that would remove its tasks; create a service for the job")
      }
      if !isDeclared { try spec.refuseOwnContainerLabels(besides: old.spec.task.container.labels) }
      spec.name = name
      spec.task = try PortAssignment.assigningPorts(of: spec.task, previous: old.spec.task, in: transaction.view)
      try NetworkRules.bindNetworks(of: spec, service: old.id, previous: old.spec, in: &transaction)
      var template = try SecretRules.bindSecrets(of: spec.task, previous: old.spec.task, in: &transaction)
      if isDeclared, template.means(old.spec.task) { template = old.spec.task }
      if isDeclared, restoration == nil, keepsTemplate(of: old, for: template, in: transaction.view) {
        template = old.spec.task
      }
      for list in ServiceSpec.dependencyLists + [\.restartsWith]
      where isDeclared && Set(spec[keyPath: list]) == Set(old.spec[keyPath: list]) {
        spec[keyPath: list] = old.spec[keyPath: list]
      }
      spec.task = old.spec.task
      new.spec = spec
      new.guardsPrivateNames = spec.mayBePublished
      if let restoration {
        new.restore(template, digest: restoredDigest, as: restoration, at: now)
      } else {
        new.update(to: template, force: isForced, at: now)
        // Resume a failed rollout, because deploying again is how a user retries, for example after a registry login.
        if isDeclared, spec.stack != nil, new.rollout?.isPausedByFailure == true { try? new.resumeRollout() }
      }
      try MountResolver(transaction.view).requireDevices(of: new, addedSince: old)
    }
    try Self.keepVacantSlots(scaling: old, to: new, now: now, in: &transaction)
    if renewsAnonymousVolumes { try VolumeRecords.renewAnonymousVolumes(of: old, disposal: disposal, in: &transaction) }
    if releasesPins { try VolumeRecords.releasePins(of: &new, now: now, in: &transaction) }
    return new
  }

  /// Whether the declared template matches the stored one, apart from effects of the client's machine or version.
  private func keepsTemplate(of old: ClusterService, for declared: TaskSpec, in view: StoreView) -> Bool {
    let stored = old.spec.task
    var template = declared
    // A client that is not on a node sends no `livePaths`, even for the same files, so ignore their absence.
    if template.container.options.livePaths.isEmpty {
      template.container.options.livePaths = stored.container.options.livePaths
    }
    if template.means(stored) { return true }
    // A job that 0.2.0 deployed must not run again merely because this version has different Compose defaults.
    guard old.spec.stack != nil, !stored.followsCompose, old.spec.mode.replicas != 0,
      StartGate.hasCompleted(old, in: view)
    else { return false }
    return template.withoutComposeDefaults.means(stored.withoutComposeDefaults)
  }
}

extension TaskSpec {
  /// The template without the settings that 0.2.0 read differently from the same file. They are listed in
  /// UPGRADING.md.
  fileprivate var withoutComposeDefaults: TaskSpec {
    var task = self
    task.liveness?.waitsForFirstSuccess = false
    task.container.allowNewPrivileges = false
    task.container.options.keepsFiles = false
    task.container.options.livePaths = []
    task.container.options.unsetEnv = []
    task.container.options.cpuShares = 0
    task.container.options.memorySwapBytes = 0
    task.container.options.oomScoreAdjust = 0
    task.container.capDrop.removeAll(where: container.capAdd.contains)
    task.container.updateSecretReferences { $1.isOwnedByUser = false }
    // A container that shares a network gets its host name from there.
    if network != .bridge { task.container.hostname = "" }
    return task
  }

  fileprivate func means(_ other: TaskSpec) -> Bool {
    var (own, other) = (meaning, other.meaning)
    guard (try? ImageReference(own.container.image)) == (try? ImageReference(other.container.image)) else {
      return false
    }
    (own.container.image, other.container.image) = ("", "")
    return own == other
  }
}

extension ClusterService {
  package func requireChangeable() throws(WarrenError) {
    if deleting {
      throw WarrenError(
        .failedPrecondition,
        "service \(spec.name) is being deleted; it can no longer be changed; recreate it when it is gone")
    }
  }
}
