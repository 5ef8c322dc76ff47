package import ClusterModel
import ClusterStore
package import ManagerCore

/// Keeps the containers that use a volume stopped while clients export the volume.
///
/// A stored operation keeps them stopped as long as any export call holds a lease. A lease is renewed only while its
/// export makes progress, so the containers restart even if a call hangs on a disconnected client.
package struct ExportStop: Sendable {
  static let action = "exported"
  static let leaseDuration = Duration.seconds(60)
  /// The lease duration for a client that never calls `RenewExport`. It is long because up to about 25 MiB are buffered
  /// on the way to the client, so the leader sees a slow client's progress late.
  static let unrenewedLeaseDuration = Duration.seconds(600)

  let context: OperationContext

  private var store: ClusterStore { context.store }
  private var activity: OperationActivity { context.activity }

  /// Runs `send` while the containers that use the volume are stopped. They stop only once for concurrent exports.
  /// - Parameters:
  ///   - leaseID: chosen by a client that renews the lease; otherwise empty.
  ///   - send: must report progress for each chunk that the client has received.
  /// - Throws: if `send` fails, or if the containers may have restarted before it finished.
  func read(
    _ volume: ClusterVolume, leaseID: String,
    send: (ClusterVolume, @escaping VolumeCopier.Report) async throws -> Void
  ) async throws {
    let lease = leaseID.isEmpty ? OperationID.random().rawValue : leaseID
    let duration = leaseID.isEmpty ? Self.unrenewedLeaseDuration : Self.leaseDuration
    activity.grantLease(lease, on: volume.name, for: duration)
    defer { activity.releaseLease(lease) }
    let id = try await store.update { transaction in
      let current = try transaction.view.findVolume(volume.id.rawValue)
      if let running = transaction.view.unfinishedOperation(.exportVolume, of: current.name) { return running.id }
      try current.requireUnlocked()
      let operation = ClusterOperation(id: .random(), .exportVolume(), subject: current.name)
      return try Operations.start(operation, in: &transaction)
    }
    defer { if Task.isCancelled, activity.renewLease(lease) { activity.recordExport(id, as: .cancelled) } }
    await context.wait(for: id) { $0.step == .copying }
    try Task.checkCancellation()
    try await send(try await stopped(volume, by: id)) { progress in
      guard activity.renewLease(lease) else { throw Self.stalled(volume.name, for: duration) }
      activity.report(progress, of: id)
    }
    _ = try await stopped(volume, by: id)
    activity.recordExport(id, as: .succeeded)
    activity.releaseLease(lease)
    // Wait for the operation to end, so that the user's next command finds the volume unlocked.
    if !activity.hasLeases(on: volume.name) { await context.wait(for: id) }
  }

  /// Returns the volume once a quorum has confirmed that the operation still holds its lock; otherwise throws.
  private func stopped(_ volume: ClusterVolume, by id: OperationID) async throws -> ClusterVolume {
    try await store.update { transaction in
      let view = transaction.view
      if let volume = view.volume(volume.id), volume.transfer?.dataID.hasPrefix(id.rawValue) == true { return volume }
      throw view.operation(id)?.failure?.error
        ?? WarrenError(
          .failedPrecondition,
          "the export of volume \(volume.name) was stopped, and its users run again; "
            + "discard what it wrote, and see: warren operation list")
    }
  }

  /// Performs the operation on the leader: keeps the volume locked until the last lease has ended.
  package static func hold(_ operation: ClusterOperation, _ context: OperationContext) async throws {
    let name = operation.subject
    let activity = context.activity
    guard operation.attempts == 0, activity.hasLeases(on: name) else { throw interrupted(name) }
    _ = try await context.lockVolumes(for: operation.id, action: action) { [try $0.findVolume(name)] }
    try await context.advance(operation.id) { $0.step = .copying }
    while activity.hasLeases(on: name) {
      try await context.pause()
      activity.ageLeases(on: name, by: OperationContext.pollInterval)
    }
    switch activity.exportResult(of: operation.id) {
    case .succeeded: try await context.advance(operation.id) { $0.step = .cleaningUp }
    case .cancelled: try await context.advance(operation.id) { $0.state = .cancelling }
    default: throw interrupted(name)
    }
  }

  private static func interrupted(_ name: String) -> WarrenError {
    WarrenError(
      .failedPrecondition,
      "the export of volume \(name) lost its client, its node or its leader; its users run again; export it again")
  }

  private static func stalled(_ name: String, for duration: Duration) -> WarrenError {
    WarrenError(
      .deadlineExceeded,
      "the export of volume \(name) was not read for \(DurationText.format(duration)), so its users run again; "
        + "discard what it wrote, and export it again")
  }
}
