package import ClusterModel
package import ClusterStore
package import Logging
package import ManagerCore
import NIOConcurrencyHelpers
import Restic
package import WarrenAPI

package struct BackupContext: Sendable {
  package typealias Report = @Sendable (BackupProgress) async throws -> Void
  /// Fetches an image from a node that has it, and writes it as an archive.
  package typealias ImageExport = @Sendable (ImageRecord, ArchiveWriter) async throws -> Void

  let store: ClusterStore
  let nodes: VolumeCopier
  let sealer: SecretSealer
  /// The node of this manager.
  let node: NodeID
  let dataDirectory: String
  let logger: Logger
  let state: @Sendable () async throws -> Backup
  let exportImage: ImageExport
  /// The destinations that are being checked, pruned or repaired.
  private let maintained = NIOLockedValueBox<Set<BackupDestination.ID>>([])

  /// - Parameter state: produces a backup of the current cluster state, as `cluster backup` does.
  package init(
    store: ClusterStore, nodes: VolumeCopier, sealer: SecretSealer, node: NodeID, dataDirectory: String, logger: Logger,
    exportImage: @escaping ImageExport, state: @escaping @Sendable () async throws -> Backup
  ) {
    self.store = store
    self.nodes = nodes
    self.sealer = sealer
    self.node = node
    self.dataDirectory = dataDirectory
    self.logger = logger
    self.state = state
    self.exportImage = exportImage
  }

  func operations(on node: NodeID) throws(WarrenError) -> any BackupOperations {
    if let obstacle = store.view.obstacleToBackups(on: node) { throw WarrenError(.failedPrecondition, obstacle) }
    if let operations = try? nodes.operations(on: node, for: "").backups { return operations }
    throw WarrenError(.failedPrecondition, "node \(node) is not connected; try again")
  }

  func restic(_ part: Restic.Part, of destination: BackupDestination) throws -> Restic {
    var restic = Restic(try sealer.access(to: destination).owner, part)
    restic.destination = destination.name
    restic.destinationID = destination.id
    restic.cacheDirectory = "\(dataDirectory)/backup-cache"
    restic.bandwidth = destination.bandwidth
    return restic
  }

  func noteDamage(_ text: String, at destination: BackupDestination) async throws {
    try await store.update { try BackupChecks.noteDamage(text, at: destination.id, now: store.now(), in: &$0) }
  }

  /// Runs one check, prune or repair per destination at a time, since concurrent changes would look like damage.
  func maintaining<Value>(_ destination: BackupDestination, _ work: () async throws -> Value) async throws -> Value {
    while !maintained.withLockedValue({ $0.insert(destination.id).inserted }) {
      try await Task.sleep(for: .milliseconds(200))
    }
    defer { maintained.withLockedValue { _ = $0.remove(destination.id) } }
    return try await work()
  }

  /// Runs one of the leader's backup jobs, and stores its result.
  /// - Throws: only when the result cannot be stored, or on cancellation.
  @discardableResult
  func attempt(
    _ subject: String, at destination: BackupDestination, _ work: (inout BackupRecord) async throws -> Void
  ) async throws -> BackupRecord {
    var record = store.view.backupRecord(subject, at: destination.id)
    let start = store.now()
    record.attemptedAt = start
    var damage: String?
    do {
      try await work(&record)
      record.succeed(at: start)
    } catch {
      try Task.checkCancellation()
      record.fail("on \(node): \(error)")
      if (error as? WarrenError)?.cause is RepositoryDamage { damage = record.error }
      logger.error("backup.failed", metadata: ["to": "\(destination.name)", "of": "\(subject)", "error": "\(error)"])
    }
    try await store.update { [record, damage] transaction in
      try BackupRecords.report(record, in: &transaction)
      if let damage { try BackupChecks.noteDamage(damage, at: destination.id, now: start, in: &transaction) }
    }
    return record
  }
}
