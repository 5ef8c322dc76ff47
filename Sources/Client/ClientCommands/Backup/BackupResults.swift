import ClusterModel
import CommandKit
import GRPCCore
import WarrenAPI
import WarrenProto

/// The outcome of `backup run`, `backup check` or `backup repair`.
struct BackupResults: Sendable {
  private struct Row: ListDisplayable {
    static let header = ["DESTINATION", "NAME", "RESULT"]
    static let emptyText = "Nothing was done"

    let progress: Warren_V1_BackupProgress

    var identifier: String { progress.result.snapshotID }
    var cells: [String] { [progress.destination, progress.name, result] }

    private var result: String {
      if progress.hasDamaged {
        return "damaged: snapshot \(progress.damaged.id.prefix(8)) of \(TimeText.wholeSeconds(progress.damaged.time))"
      }
      if !progress.change.isEmpty { return progress.change }
      let result = progress.result
      if !result.error.isEmpty { return "\(result.incomplete ? "incomplete" : "failed"): \(result.error)" }
      if !result.exclusion.isEmpty { return "excluded: \(result.exclusion)" }
      let warning = result.warning.isEmpty ? "" : "; \(result.warning)"
      if result.snapshotID.isEmpty { return "ok\(warning)" }
      let frozen = Int((Duration(wire: result.frozenFor) / .milliseconds(1)).rounded(.up))
      let saved = "saved \(ByteCount.text(result.sizeBytes)) as \(result.snapshotID.prefix(8))"
      return (frozen > 0 ? "\(saved), frozen for \(frozen)ms" : saved) + warning
    }
  }

  private var results: [Warren_V1_BackupProgress] = []

  var damagedCount: Int { results.count(where: \.hasDamaged) }
  /// A description of each change that a repair makes to the repository.
  var changes: [String] { results.map(\.change).filter { !$0.isEmpty } }

  /// Shows the call's progress until the call ends, and collects the results.
  init(following response: StreamingClientResponse<Warren_V1_BackupProgress>) async throws {
    var printer = ProgressPrinter.standardError()
    defer { printer.finish() }
    for try await step in response.messages {
      if step.hasResult || step.hasDamaged || !step.change.isEmpty { results.append(step) }
      let done = Int(max(0, min(step.doneBytes, 1 << 56)))
      printer.show(
        name: step.destination, done: step.hasResult ? 1 : done, of: max(Int(step.totalBytes), done, 1),
        count: SafeText.singleLine("\(step.name): \(step.step)"), reason: done > 0 ? ByteCount.text(Int64(done)) : nil)
    }
    results.sort { ($0.destination, $0.name) < ($1.destination, $1.name) }
  }

  /// Prints the results. If any failed, throws an error such as "1 of 3 backups failed", where `noun` is "backups".
  func print(_ noun: String, _ format: OutputOptions) throws {
    let failed = results.filter { !$0.result.error.isEmpty }
    let rows = results.filter { !format.quiet || $0.result.error.isEmpty && !$0.result.snapshotID.isEmpty }.map(
      Row.init)
    try format.print(results, rows: rows)
    // Only a manager of 0.8.0 sends these.
    for text in results.flatMap(\.leftOut) { Terminal.warn("not saved: \(text)") }
    guard let first = failed.first else { return }
    throw WarrenError(
      .failedPrecondition, "\(failed.count) of \(results.count) \(noun) failed; \(first.name): \(first.result.error)")
  }
}
