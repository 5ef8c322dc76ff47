import ClusterModel
import NIOConcurrencyHelpers
package import Raft

/// Wraps the application's state machine with a `SessionTable`, which filters out duplicate proposals. Both are part of
/// the replicated state and its snapshots.
package final class SessionStateMachine: Sendable {
  /// The outcome of one applied proposal.
  struct Result: Sendable {
    var session: UInt64
    var sequence: UInt64
    var index: LogIndex
    var outcome: ApplyOutcome
  }

  /// A committed membership change, for the caller to apply to Raft.
  struct MemberChange: Sendable {
    var index: LogIndex
    var change: ConfigurationChange
    /// The proposal that made the change; nil for the entry with which a leader leaves a joint configuration.
    var proposal: (session: UInt64, sequence: UInt64)?
  }

  package struct Applied: Sendable {
    var results: [Result] = []
    var changes: [MemberChange] = []
    var isUrgent = false
  }

  private let inner: any ReplicatedStateMachine
  let table = NIOLockedValueBox(SessionTable())

  package init(_ inner: any ReplicatedStateMachine) { self.inner = inner }

  /// Applies the commands in `entries`, skipping duplicates. Returns the membership changes, and the outcome of each
  /// command that has a `ProposalEnvelope`.
  /// - Throws: if a command cannot be decoded.
  package func apply(_ entries: some Collection<Entry>) throws -> Applied {
    var applied = Applied()
    var commands: [CommittedEntry] = []
    var proposals: [(session: UInt64, sequence: UInt64)?] = []
    try table.withLockedValue { table in
      for entry in entries where entry.kind != .command || !entry.data.isEmpty {
        let change = entry.kind == .command ? nil : try ConfigurationChange(encoded: entry.data)
        let envelope = ProposalEnvelope(change?.context ?? entry.data)
        if let envelope, !table.admit(envelope, at: entry.index) { continue }
        let proposal = envelope.map { (session: $0.session, sequence: $0.sequence) }
        if let change {
          applied.changes.append(MemberChange(index: entry.index, change: change, proposal: proposal))
        } else {
          commands.append(CommittedEntry(index: entry.index, command: envelope?.command ?? entry.data))
          proposals.append(proposal)
        }
      }
    }
    if commands.isEmpty { return applied }
    let outcomes = try inner.apply(commands)
    for ((command, proposal), outcome) in zip(zip(commands, proposals), outcomes) {
      if case .accepted(isUrgent: true) = outcome { applied.isUrgent = true }
      guard let proposal else { continue }
      applied.results.append(
        Result(session: proposal.session, sequence: proposal.sequence, index: command.index, outcome: outcome))
    }
    return applied
  }

  /// Whether the proposal was applied already, or its session has stopped waiting for it.
  func isSettled(session: UInt64, sequence: UInt64) -> Bool {
    table.withLockedValue { $0.isSettled(session: session, sequence: sequence) }
  }

  private static let mark: [UInt8] = [0, 1]

  /// Captures the sessions and the inner state. The returned closure encodes them.
  package func snapshot() -> @Sendable () throws -> [UInt8] {
    let encode = inner.snapshot()
    let sessions = table.withLockedValue { $0 }
    return {
      let bytes = sessions.bytes
      return Self.mark + UInt64(bytes.count).littleEndianBytes + bytes + (try encode())
    }
  }

  /// - Throws: `.dataLoss` if the snapshot cannot be decoded.
  package func restore(_ snapshot: [UInt8], index: LogIndex) throws {
    // Snapshots from Warren versions without log replication have no session table, only the application's state.
    guard snapshot.starts(with: Self.mark) else {
      table.withLockedValue { $0 = SessionTable() }
      return try inner.restore(snapshot, index: index)
    }
    var numbers = NumberReader(snapshot[Self.mark.count...])
    guard let size = numbers.next(), size <= UInt64(numbers.rest.count),
      let sessions = SessionTable(bytes: numbers.rest.prefix(Int(size)))
    else {
      throw WarrenError(
        .dataLoss, "The snapshot at entry \(index) is not a snapshot. Restore a copy of the log, or report this.")
    }
    try inner.restore(Array(numbers.rest.dropFirst(Int(size))), index: index)
    table.withLockedValue { $0 = sessions }
  }
}
