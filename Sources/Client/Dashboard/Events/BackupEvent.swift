import ClusterModel
import WarrenProto

/// Reports the progress of a backup started from the dashboard. `succeeded` is set only in the last event.
struct BackupEvent: Encodable, Sendable {
  private var text = ""
  private var succeeded: Bool?
  private var results = 0
  private var failures: [String] = []

  var outcome: OutcomeEvent { OutcomeEvent(text: text, succeeded: succeeded) }

  mutating func add(_ progress: Warren_V1_BackupProgress) {
    let amount = progress.doneBytes > 0 ? ", \(ByteCount.text(progress.doneBytes))" : ""
    guard progress.hasResult else { return text = "\(progress.name): \(progress.step)\(amount)" }
    if !progress.result.exclusion.isEmpty { return }
    if !progress.result.error.isEmpty { failures.append("\(progress.name): \(progress.result.error)") }
    // The cluster's state is saved too, but is not the stack's data.
    if progress.result.subject != BackupRecord.state || !progress.result.error.isEmpty { results += 1 }
  }

  mutating func finish() {
    if let first = failures.first { return fail("\(failures.count) of \(results) backups failed; \(first)") }
    text = results == 0 ? "no data of this stack was saved" : "\(results) of \(results) backups were saved"
    succeeded = true
  }

  private mutating func fail(_ reason: String) {
    text = reason
    succeeded = false
  }
}
