import ClusterModel
import Metrics
import Raft

/// The metrics of the Raft log. `entries` divided by `batches` is the average number of entries per fsync.
struct LogMetrics: Sendable {
  private let entries = Counter(label: "warren_log_entries_total")
  private let batches = Counter(label: "warren_log_batches_total")
  private let write = Timer(label: "warren_log_write_duration_seconds")
  private let commit = Timer(label: "warren_proposal_duration_seconds")
  private let stored = Counter(label: "warren_proposals_total", dimensions: [("result", "stored")])
  private let outrun = Counter(label: "warren_proposals_total", dimensions: [("result", "outrun")])
  private let refused = Counter(label: "warren_proposals_total", dimensions: [("result", "refused")])
  private let applied = Gauge(label: "warren_log_applied_index")
  private let snapshots = Counter(label: "warren_log_snapshots_total")

  private let term = Gauge(label: "warren_raft_term")
  private let isLeader = Gauge(label: "warren_raft_is_leader")
  private let leaderChanges = Counter(label: "warren_raft_leader_changes_total")
  private let refusedMessages = Counter(label: "warren_raft_messages_refused_total")

  func follows(_ state: SoftState, term number: Term) {
    term.record(number)
    isLeader.record(state.role == .leader ? 1 : 0)
    if state.leader != .none { leaderChanges.increment() }
  }

  /// Counts a message that Raft rejected. Nothing is logged, because any certificate holder could then flood the log.
  func refused(_ message: Message) { refusedMessages.increment() }

  func wrote(entries count: Int, in duration: Duration) {
    entries.increment(by: count)
    batches.increment()
    write.recordNanoseconds(duration.nanoseconds)
  }

  /// Records a successful proposal, and the time from proposing it until it was durable and applied.
  func stored(in duration: Duration) {
    stored.increment()
    commit.recordNanoseconds(duration.nanoseconds)
  }

  func failed(with error: any Error) {
    // The log's own errors are `WarrenError`s. Any other error is the state machine's rejection of a conflicting
    // command.
    if error is WarrenError { refused.increment() } else { outrun.increment() }
  }

  func applied(_ index: LogIndex) { applied.record(index) }
  func tookSnapshot() { snapshots.increment() }
}
