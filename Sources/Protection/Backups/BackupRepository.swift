package import ClusterModel
import ClusterStore
import Logging
import Restic
import WarrenAPI

/// The leader's own work in the two repositories of a destination.
package struct BackupRepository: Sendable {
  private let destination: BackupDestination
  private let context: BackupContext

  package init(_ destination: BackupDestination, _ context: BackupContext) {
    self.destination = destination
    self.context = context
  }

  /// Oldest first, those of other clusters too.
  package func snapshots() async throws -> [BackupSnapshot] {
    try await context.restic(.cluster, of: destination).probe(writing: false)
    async let states = context.restic(.cluster, of: destination).snapshots()
    let volumes = try await context.restic(.volumes, of: destination).snapshots()
    return (try await states + volumes).sorted(on: \.time)
  }

  @discardableResult
  func saveState() async throws -> BackupRecord {
    try await context.attempt(BackupRecord.state, at: destination) { record in
      let restic = try context.restic(.cluster, of: destination)
      try await restic.probe()
      let state = try await context.state()
      var bytes: [UInt8] = []
      try await state.write { bytes += $0 }
      var snapshot = BackupSnapshot(name: "cluster", kind: .state, cluster: state.cluster, time: state.madeAt)
      snapshot.generation = context.store.view.cluster?.backupGeneration ?? ""
      let saved = try await restic.backUp(bytes, named: "cluster.backup", as: snapshot)
      record.snapshotID = saved.id
      record.sizeBytes = saved.sizeBytes
    }
  }

  func prune() async throws {
    try await context.attempt(BackupRecord.pruning, at: destination) { record in
      for part in Restic.Part.allCases {
        let restic = try context.restic(part, of: destination)
        let snapshots = try await restic.snapshots()
        let expired = try BackupPruning.expired(
          of: snapshots, at: destination.id, now: context.store.now(), in: context.store.view)
        // A failed attempt may have forgotten snapshots and left their data.
        if expired.isEmpty, record.error.isEmpty { continue }
        try await restic.prune(forgetting: expired.map(\.id))
        context.logger.info("backup.pruned", metadata: ["in": "\(restic.repository)", "snapshots": "\(expired.count)"])
      }
    }
  }

  /// Checks both repositories, and that they still have each last good snapshot.
  package func check(readingData: Bool) async throws -> BackupRecord {
    try await context.attempt(BackupRecord.check, at: destination) { _ in
      for part in Restic.Part.allCases {
        let restic = try context.restic(part, of: destination)
        try await restic.probe()
        try await restic.check(readingData: readingData)
      }
      let entries = BackupStatus(of: destination, in: context.store.view, now: context.store.now()).entries
      let ids = Set(try await snapshots().map(\.id) + [""])
      let lost = entries.filter { !ids.contains($0.record.snapshotID) }.map(\.name).joined(separator: ", ")
      if lost.isEmpty { return }
      throw WarrenError(.dataLoss, "the last good backup of \(lost) is gone; run 'warren backup run', and check again")
    }
  }
}
