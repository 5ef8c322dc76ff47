import Raft
import SimulationEngine

/// A member's machine. Its disk survives a crash; its process and in-memory state do not.
package final class SimulatedNode {
  /// One write, and the messages to send once it is synced.
  struct AppendJob {
    var write: DiskWrite
    var messages: [Message]
  }

  struct ApplyJob {
    var entries: [Entry]
    var messages: [Message]
  }

  struct Read {
    var client: Int
    var attempt: Int
    var key: Int
  }

  struct Write {
    var sequence: UInt64
    var attempt: Int
  }

  package let id: UInt64
  /// The length of a tick on this machine's clock, which may be skewed.
  let tick: VirtualTime
  let isAsynchronous: Bool
  var random: SimulationRandom
  var disk = SimulatedDisk()

  /// The Raft process; nil while the node is down.
  var process: MemberProcess?
  /// Incremented at each crash, which invalidates the events of the previous process.
  var epoch = 0
  var isPaused = false
  /// The events that arrived while the process was paused.
  var waitingEvents: [Event] = []
  /// Whether the disk is gone for good.
  var isLost = false
  /// Whether the disk is corrupt, which the node finds out at its next start.
  var isDoomed = false
  /// Whether the node is a founder or was named in a proposed change, so that its ID may be in some log.
  var hasJoined = false
  /// Whether the node is switched off for good.
  var isRetired = false
  /// Whether an applied change has removed the node from the configuration.
  var isRemoved = false
  var stallUntil: VirtualTime = 0
  var failsNextSync = false
  /// Whether power fails shortly after the next write, possibly before its sync.
  var crashesAtNextWrite = false

  /// One job for each of the disk's unsynced writes, in the same order.
  var appends: [AppendJob] = []
  var applies: [ApplyJob] = []
  var isApplying = false
  /// The `Ready` that a synchronous node is processing.
  var outstanding: Ready?
  /// Messages that wait for their term to become durable.
  var held: [Message] = []

  var registers = Registers(keys: 0, sessions: 0)
  var appliedIndex: LogIndex = 0
  var appliedTerm: Term = 0
  var configuration = ConfigurationState()
  var reads: [UInt64: Read] = [:]
  var readsToServe: [ReadState] = []
  var readContext = 0
  /// The client writes that wait for an answer, by session.
  var writes: [UInt64: Write] = [:]

  init(id: UInt64, tick: VirtualTime, isAsynchronous: Bool, random: SimulationRandom) {
    self.id = id
    self.tick = tick
    self.isAsynchronous = isAsynchronous
    self.random = random
  }

  var memberID: MemberID { MemberID(rawValue: id) }
  var isUp: Bool { process != nil }
  /// Whether the node has neither lost its disk nor been removed. It may be down.
  var isMember: Bool { !isLost && !isRemoved }
  var isLeader: Bool { process?.softState.role == .leader }
  var leader: UInt64 { process?.softState.leader.rawValue ?? 0 }
  var term: Term { process?.hardState.term ?? disk.synced.hardState.term }
  var commit: LogIndex { process?.hardState.commit ?? disk.synced.hardState.commit }

  func stop() {
    process = nil
    epoch += 1
    isPaused = false
    waitingEvents = []
    failsNextSync = false
    crashesAtNextWrite = false
    appends = []
    applies = []
    isApplying = false
    outstanding = nil
    held = []
    reads = [:]
    readsToServe = []
    writes = [:]
  }

  /// Starts the process from what the disk has kept.
  func start(from log: StableLog, plan: Plan) throws(RaftError) {
    if let snapshot = log.snapshot {
      adopt(snapshot)
    } else {
      registers = Registers(keys: plan.keys, sessions: plan.sessions)
      (appliedIndex, appliedTerm, configuration) = (0, 0, ConfigurationState())
    }
    var options = RaftOptions(id: memberID, electionTicks: plan.electionTicks, heartbeatTicks: plan.heartbeatTicks)
    // Half of the nodes retry an election early; the others wait a full timeout, as in the paper.
    if id.isMultiple(of: 2) { options.candidateRetryTicks = 2...5 }
    options.maxInflightMessages = plan.maximumInflight
    options.maxMessageSize = plan.maximumMessageBytes
    options.maxApplyingSize = plan.maximumApplyingBytes
    options.asyncStorageWrites = isAsynchronous
    var hardState = disk.hardState
    // Everything that a snapshot covers is committed.
    if !hardState.isEmpty { hardState.commit = max(hardState.commit, appliedIndex) }
    process = MemberProcess(
      try RawNode(
        options: options, hardState: hardState, configuration: configuration, stable: log, applied: appliedIndex,
        random: random.fork()))
  }

  func adopt(_ snapshot: Snapshot) {
    guard let state = Registers(bytes: snapshot.data) else {
      preconditionFailure("a simulated snapshot holds registers")
    }
    registers = state
    appliedIndex = snapshot.metadata.index
    appliedTerm = snapshot.metadata.term
    configuration = snapshot.metadata.configuration
  }

  /// A snapshot of the state machine, for compaction and for followers that are behind.
  var currentSnapshot: Snapshot {
    Snapshot(
      metadata: SnapshotMetadata(index: appliedIndex, term: appliedTerm, configuration: configuration),
      data: registers.bytes)
  }
}

extension Snapshot {
  /// Returns the snapshot that the founding members of a simulated cluster start from.
  static func bootstrap(voters: [UInt64], registers: Registers) -> Snapshot {
    let configuration = ConfigurationState(voters: MemberSet(voters.map { MemberID(rawValue: $0) }))
    return Snapshot(metadata: SnapshotMetadata(index: 1, term: 1, configuration: configuration), data: registers.bytes)
  }
}
