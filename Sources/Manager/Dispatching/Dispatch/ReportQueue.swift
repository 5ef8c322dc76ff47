import ClusterModel

/// Status reports waiting to be stored, with group commit. Reports that arrive during a commit form the next batch, so
/// a burst needs few commits, and a single report is not delayed.
struct ReportQueue {
  struct Report {
    var node: NodeID
    var updates: [TaskStatusUpdate]
    var continuation: CheckedContinuation<Void, any Error>
  }

  private var waiting: [Report] = []
  private var isCommitting = false

  var count: Int { waiting.count }

  /// Queues a report.
  /// - Returns: true when no commit is in progress, so the caller has to start one.
  mutating func add(_ report: Report) -> Bool {
    waiting.append(report)
    defer { isCommitting = true }
    return !isCommitting
  }

  /// Takes all waiting reports. Returns nil when there are none; the next `add` then starts a new commit.
  mutating func next() -> [Report]? {
    if waiting.isEmpty {
      isCommitting = false
      return nil
    }
    defer { waiting = [] }
    return waiting
  }
}
