import ClusterModel
import WarrenProto

/// Reports the progress of a backup started from the dashboard. `succeeded` is set only in the last event.
struct BackupEvent: Encodable, Sendable {
  private var text = ""
  private var succeeded: Bool?
  private var results = 0
  private var failures: [String] = []

  mutating func add(_ progress: Warren_V1_BackupProgress) {
    let amount = progress.doneBytes > 0 ? ", \(ByteCount.text(progress.doneBytes))" : ""
    guard progress.hasResult else { return text = "\(progress.name): \(progress.step)\(amount)" }
    results += 1
    if !progress.result.error.isEmpty { failures.append("\(progress.name): \(progress.result.error)") }
  }

  mutating func finish() {
    if let first = failures.first { return fail("\(failures.count) of \(results) backups failed; \(first)") }
    text = "\(results) of \(results) backups were saved"
    succeeded = true
  }

  mutating func fail(_ reason: String) {
    text = reason
    succeeded = false
  }
}
