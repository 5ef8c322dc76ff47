package import ClusterModel
package import WarrenProto

extension ServiceSpec {
  package init(wire: Warren_V1_ServiceSpec) throws(WarrenError) {
    let mode: Mode =
      switch wire.mode {
      case .replicated(let replicated): .replicated(replicas: Int(replicated.replicas))
      case .global: .global
      case nil:
        // The mode may be one that only a newer version knows. Using the default mode would start the wrong tasks.
        throw WarrenError(
          .invalidArgument,
          "service \(wire.name.quoted) has no mode that this version of Warren knows; give replicated or global, or upgrade Warren here"
        )
      }
    self.init(name: wire.name, mode: mode, task: try TaskSpec(wire: wire.task))
    labels = wire.labels
    if wire.hasUpdate { update = try UpdatePolicy(wire: wire.update) }
    if wire.hasRollback { rollback = try UpdatePolicy(wire: wire.rollback) }
    startsAfter = wire.startsAfter
    startsAfterCompletion = wire.startsAfterCompletion
    startsAfterStart = wire.startsAfterStart
    startsAfterOptional = wire.startsAfterOptional
    restartsWith = wire.restartsWith
    uncopiedTargets = wire.noCopy
    https = try wire.https.map(HTTPSName.init(wire:))
    http = try wire.http.map(HTTPSName.init(wire:))
    usesGRPC = wire.grpc
    isDisposable = wire.disposable
    if wire.hasSchedule { schedule = JobSchedule(wire: wire.schedule) }
    for (target, policy) in wire.backups { backups[target] = try BackupPolicy(wire: policy) }
    for (target, policy) in wire.standbys { standbys[target] = try StandbyPolicy(wire: policy) }
    if wire.hasDefaultStandby { defaultStandby = try StandbyPolicy(wire: wire.defaultStandby) }
    declinedStandbys = Set(wire.noStandby)
    if wire.hasImageUpdates { imageUpdates = ImageUpdatePolicy(wire: wire.imageUpdates) }
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_ServiceSpec {
    .with {
      $0.name = name
      $0.labels = labels
      switch mode {
      case .replicated(let replicas): $0.replicated.replicas = UInt32(clamping: replicas)
      case .global: $0.global = Warren_V1_GlobalMode()
      }
      $0.task = task.wire
      if update != UpdatePolicy() { $0.update = update.wire }
      if rollback != UpdatePolicy() { $0.rollback = rollback.wire }
      $0.startsAfter = startsAfter
      $0.startsAfterCompletion = startsAfterCompletion
      $0.startsAfterStart = startsAfterStart
      $0.startsAfterOptional = startsAfterOptional
      $0.restartsWith = restartsWith
      $0.noCopy = uncopiedTargets
      $0.https = https.map(\.wire)
      $0.http = http.map(\.wire)
      $0.grpc = usesGRPC
      $0.disposable = isDisposable
      if let schedule { $0.schedule = schedule.wire }
      $0.backups = backups.mapValues(\.wire)
      $0.standbys = standbys.mapValues(\.wire)
      if let defaultStandby { $0.defaultStandby = defaultStandby.wire }
      $0.noStandby = declinedStandbys.sorted()
      if let imageUpdates { $0.imageUpdates = imageUpdates.wire }
      $0.restore(unknown)
    }
  }
}
