import Raft

/// A node of the scripted cluster: the Raft member, its disk, its state machine, and the work queued for both.
struct ScriptMember: Sendable {
  var node: RawNode
  let options: RaftOptions
  /// The durable hard state. The durable entries are in `node`'s `StableLog`.
  var hardState = HardState()
  /// The queues of the append and apply threads, with asynchronous storage writes.
  var appendWork: [Ready] = []
  var applyWork: [Ready] = []
  /// The state machine, which concatenates payloads. As in the scenarios of etcd-io/raft, a received snapshot does not
  /// update it.
  var machine: Snapshot
  /// The newest snapshot received.
  private var installed: Snapshot?

  init(node: RawNode, options: RaftOptions, machine: Snapshot) {
    self.node = node
    self.options = options
    self.machine = machine
  }

  var id: MemberID { node.id }

  /// The snapshot to send to followers: the newer of the state machine's and the one received.
  private var offered: Snapshot? {
    if let installed, installed.metadata.index > machine.metadata.index { return installed }
    return machine.metadata.index == 0 ? nil : machine
  }

  /// Stores a `Ready`'s hard state, snapshot and entries.
  mutating func write(_ ready: Ready) {
    if let hardState = ready.hardState { self.hardState = hardState }
    if let snapshot = ready.snapshot { installed = snapshot }
    let offered = offered
    node.changeStableLog { stable in
      if let snapshot = ready.snapshot {
        stable.restore(snapshot)
        stable.snapshot = offered
      } else {
        stable.append(ready.entries)
      }
    }
  }

  mutating func apply(_ entries: [Entry]) throws(ScriptError) {
    for entry in entries {
      var payload = entry.data
      if entry.kind != .command {
        do throws(RaftError) {
          let change = try ConfigurationChange(encoded: entry.data)
          payload = change.context
          try node.apply(change)
        } catch {
          throw ScriptError(error)
        }
      }
      machine.data += payload
      machine.metadata = SnapshotMetadata(index: entry.index, term: entry.term, configuration: node.configuration.state)
      let offered = offered
      node.changeStableLog { $0.snapshot = offered }
    }
  }

  /// Simulates a crash and a restart, which loses everything that is not durable.
  mutating func restart(random: SplitMix64) throws(ScriptError) {
    appendWork = []
    applyWork = []
    var recovered = hardState
    let applied = offered?.metadata ?? SnapshotMetadata()
    // Applied entries are committed, even if the stored commit index lags behind.
    recovered.commit = max(recovered.commit, applied.index)
    do throws(RaftError) {
      node = try RawNode(
        options: options, hardState: recovered, configuration: applied.configuration, stable: node.log.stable,
        applied: applied.index,
        random: random)
    } catch {
      throw ScriptError(error)
    }
  }
}

extension ScriptError {
  init(_ error: RaftError) {
    switch error {
    case .proposalDropped: self.init("the proposal was dropped")
    case .invalidChange(let reason), .invalidState(let reason): self.init(reason)
    case .unknownMember(let member): self.init("\(member) is no member")
    case .localMessage: self.init("only the member itself may say that")
    case .malformed: self.init("the message contradicts itself")
    case .logLost(let commit, let last): self.init("\(commit) is committed, but the log here ends at \(last)")
    case .conflictsWithCommitted(let index): self.init("\(index) is committed here with another entry")
    }
  }
}
