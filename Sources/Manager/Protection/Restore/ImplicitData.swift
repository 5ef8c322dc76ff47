package import ClusterModel
import ClusterStore
import DataRules
package import ManagerCore

/// Decides which data with an implicit backup a restore leaves alone. Such a path may be shared with the host or with
/// other stacks, so it returns only by name or where it is missing. Pure.
struct ImplicitData {
  /// Why each record stays as it is.
  private(set) var withheld: [VolumeID: String] = [:]
  /// The paths that return only because they are missing. Their node checks that again before it fetches them.
  private(set) var missing: Set<VolumeID> = []

  init(
    among records: [ClusterVolume], for request: RestoreRequest, _ choice: SnapshotChoice, _ survey: DataSurvey,
    in view: StoreView
  ) throws {
    guard request.newName.isEmpty else { return }
    let named = request.scope == .volume ? try view.volumeIfAny(request.name)?.id : nil
    let chosen = choice.snapshots(of: records)
    for record in records where record.needsMount || record.hasImplicitBackup && record.id != named {
      let command = "warren backup restore \(record.backupName.shellWord)"
      guard let snapshot = chosen[record.id] else {
        // A confirmed plan lists only the snapshots to restore, so this is also what keeps a path out of it.
        if record.hold == nil, view.isReady(record.nodeID) || record.needsMount {
          withheld[record.id] =
            "\(record.placeText) is excluded from backups, or has none that old (see: warren backup status)"
        }
        continue
      }
      // The snapshot of a directory that has since outgrown its limit must not replace newer ones of paths inside it.
      let isStale = records.contains { $0.isInside(record) && chosen[$0.id]?.time ?? .epoch > snapshot.time }
      if record.needsMount {
        withheld[record.id] =
          "volume \(record.name) is a mount of type \(record.options.type), which is not restored in place; "
          + "get its files with '\(command) --as NEW', and copy them there"
      } else if !request.choices.isEmpty || !isStale && Self.isMissing(record, survey, in: view) {
        missing.insert(record.id)
      } else {
        let release = record.hold == .lost ? "; to use it as it is: warren volume release \(record.backupName)" : ""
        withheld[record.id] =
          "\(record.placeText) has no backup setting, and stays as it is; to replace it: \(command)\(release)"
      }
    }
  }

  /// A path whose node is gone may return on any other node, so none of them may have files there.
  private static func isMissing(_ record: ClusterVolume, _ survey: DataSurvey, in view: StoreView) -> Bool {
    if view.isReady(record.nodeID) {
      return survey.state(of: record.path, on: record.nodeID).map { $0 != .hasContent } ?? (record.hold == .lost)
    }
    if record.shared != nil, record.hold != .lost { return false }
    return !view.nodes.contains { survey.state(of: record.path, on: $0.id) == .hasContent }
  }
}

extension RestoreSources.Listing {
  /// Asks the nodes about the saved paths that the request may restore only where they are missing.
  package func surveyed(for request: RestoreRequest, _ context: OperationContext) async -> Self {
    let view = context.store.view
    let saved = Set(snapshots.compactMap(\.volume?.path))
    let paths = view.volumes.filter { $0.isPath && $0.hasImplicitBackup && saved.contains($0.path) }
    guard !paths.isEmpty, request.choices.isEmpty, request.newName.isEmpty else { return self }
    var listing = self
    listing.survey = await context.nodes.survey(paths: paths.map(\.path), in: view, clock: context.clock)
    return listing
  }
}
