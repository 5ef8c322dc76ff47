package import ClientKit
package import ClusterModel
import CommandKit
package import WarrenAPI
package import WarrenProto

/// Follows the cluster operation behind `stack update` or `--rehearse`. Prints only to stderr.
package struct UpdateWait {
  private let client: WarrenClient
  private let options: ClientSettings

  package init(_ client: WarrenClient, _ options: ClientSettings) {
    self.client = client
    self.options = options
  }

  /// - Returns: the operation when it has finished, whatever its result.
  package func wait(for started: Warren_V1_Operation) async throws -> ClusterOperation {
    var wait = OperationWait(client: client, timeout: options.timeout)
    wait.notes = { [hadBackup = started.update.hasBackupTime] in Self.notes(on: $0, withBackup: !hadBackup) }
    let operation = try await wait.wait(for: started)
    guard let update = operation.update else { return operation }
    if !update.lastLines.isEmpty { Terminal.note("Last lines:") }
    for line in update.lastLines { Terminal.safeNote("  \(line)") }
    return operation
  }

  private static func notes(on operation: ClusterOperation, withBackup: Bool) -> [String] {
    var notes: [String] = []
    if withBackup, let update = operation.update, let time = update.backupTime {
      notes.append("✓ Backed up to \(update.backupDestination) as of \(TimeText.wholeSeconds(time.wire))")
    }
    return notes
      + operation.findings.map { finding in
        switch finding.kind {
        case .drillHealthy: "✓ In the rehearsal, \(finding.text)"
        case .drillStarted: "! In the rehearsal, \(finding.text)"
        default: finding.note
        }
      }
  }
}
