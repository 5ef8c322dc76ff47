import ClusterModel
package import ClusterStore
import ManagerCore
import WarrenAPI
package import WarrenProto

/// Lists the gaps in the cluster's protection, each with the command that closes it. A pure function of the store.
package enum ProtectionGaps {
  private static let mostOfKind = 50
  private static let addBackup = "warren backup add NAME REPOSITORY --password-file FILE"

  package static func find(in view: StoreView) -> [Warren_V1_ProtectionGap] {
    [backups(BackupCoverage(view), in: view), alerts(in: view)].flatMap { $0.prefix(mostOfKind) }
  }

  private static func backups(_ coverage: BackupCoverage, in view: StoreView) -> [Warren_V1_ProtectionGap] {
    var uncovered: [String] = []
    var unsaved: [String] = []
    var local: [String: [String]] = [:]
    for entry in coverage.entries where entry.exclusion == nil || entry.isRequired && view.backupDestinations.isEmpty {
      let volume = entry.item.volume
      let destinations = view.backupDestinations.filter { entry.isIn(stack: $0.stack) }.sorted(on: \.name)
      if destinations.contains(where: { !view.backupRecord(volume.id.rawValue, at: $0.id).exclusion.isEmpty }) {
        continue
      }
      let isLocal = destinations.allSatisfy { destination in
        let own = view.backupRecord(volume.id.rawValue, at: destination.id)
        return (own.succeededAt == nil ? view.backupRecord(BackupRecord.state, at: destination.id) : own).sharesDisk
      }
      guard let first = destinations.first else {
        uncovered.append(volume.backupName)
        continue
      }
      if isLocal { local[first.name, default: []].append(volume.backupName) }
      if view.lastBackup(of: volume.id) == nil { unsaved.append(volume.backupName) }
    }
    var gaps: [Warren_V1_ProtectionGap] = []
    if !uncovered.isEmpty { gaps.append(gap("no-backup", "", "no backup covers \(uncovered.abridgedList)", addBackup)) }
    if !unsaved.isEmpty {
      var first = gap("no-backup-yet", "", "there is no backup yet of \(unsaved.abridgedList)", "warren backup run")
      first.actions = [SuggestedAction(.backup, isWholeStep: true).wire]
      gaps.append(first)
    }
    for (name, volumes) in local.sorted(by: { $0.key < $1.key }) {
      let summary = "backup \(name) is on the same disk as \(volumes.abridgedList)"
      gaps.append(gap("backup-on-same-disk", name, summary, "\(addBackup), with a repository elsewhere"))
    }
    return gaps
  }

  private static func alerts(in view: StoreView) -> [Warren_V1_ProtectionGap] {
    if view.services.isEmpty { return [] }
    var gaps: [Warren_V1_ProtectionGap] = []
    let told = Set(view.alertReceivers.filter { $0.format != .heartbeat }.map(\.stack))
    let isUntold = { (spec: ServiceSpec) in
      Drill.stack(labelled: spec.labels) == nil && !told.contains(spec.stack ?? "")
    }
    if !told.contains(""), view.services.contains(where: { isUntold($0.spec) }) {
      let scope = told.isEmpty ? "" : " outside \(told.sorted().joined(separator: ", "))"
      gaps.append(gap("no-alert", "", "no alert reports a failure\(scope)", "warren alert add NAME URL"))
    }
    let vital = view.nodes.filter(\.isManager).map(\.id.rawValue).sorted()
    if vital.count < 3, !view.alertReceivers.contains(where: { $0.format == .heartbeat }) {
      let summary = "nothing would report the loss of \(vital.joined(separator: " or "))"
      gaps.append(gap("no-heartbeat", "", summary, "warren alert add NAME URL --heartbeat"))
    }
    return gaps
  }

  private static func gap(
    _ kind: String, _ subject: String, _ summary: String, _ nextStep: String
  ) -> Warren_V1_ProtectionGap {
    .with {
      $0.kind = kind
      $0.subject = subject
      $0.summary = summary.clipped(toBytes: 700)
      $0.nextStep = nextStep
    }
  }
}
