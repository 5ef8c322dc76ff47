import ClusterModel
import TestKit
import Testing

@testable import Worker

/// A primary, the leader and the standby's node, with messages that are late, lost or repeated.
private struct CommitWorld {
  enum Bug: CaseIterable, Sendable {
    case goesAloneUnstored, oneStoreIsEnough, ignoresCounters, newDaemonGoesAlone
  }

  let bug: Bug?
  var random: SeededGenerator
  var group = StandbyGroup(id: "g", primary: "a")
  /// The plans that the primary and the standby's node have.
  var plans: [StandbyGroup] = []
  var standbyState: CommitState?
  var mode = CommitMode(counter: 0)
  var now = Duration.zero
  var requests: [(toLeader: Bool, state: CommitState)] = []
  var answers: [CommitState] = []
  /// Whether the primary has acknowledged a commit that the standby lacks.
  var isAhead = false
  var proofs: [Int] = []
  var timesInSync = 0

  init(seed: UInt64, bug: Bug?) {
    self.bug = bug
    random = SeededGenerator(seed: seed)
    group.policy = StandbyPolicy()
    group.standbyNode = "b"
    group.server = StandbyServer(serviceName: "db", slot: 1, spec: TaskSpec(container: .init(image: "postgres")))
    plans = [group, group]
    follow()
  }

  var isInSync: Bool {
    var replica = Replica(epoch: 1, generation: plans[1].generation)
    replica.isFenced = true
    replica.commits = bug == .oneStoreIsEnough ? group.commits : standbyState
    return group.isInSync(replica)
  }

  /// - Returns: whether a failover would now lose a commit, and say that it does not.
  mutating func step() -> Bool {
    now += .seconds(1)
    switch Int.random(in: 0..<100, using: &random) {
    case ..<10: if !mode.waits || bug == .goesAloneUnstored && mode.phase == .leaving { isAhead = true }
    case ..<20: mode.begin(now: now)
    case ..<30 where mode.phase == .proving:
      isAhead = false
      proofs.append(mode.attempt)
    case ..<40: if let proof = Self.take(&proofs, &random) { mode.noteProof(of: proof) }
    case ..<43: mode.leave(isFault: false, now: now)
    case ..<60: if let claim = mode.claim { requests.append((Bool.random(using: &random), claim)) }
    case ..<78: if let request = Self.take(&requests, &random) { store(request.state, atLeader: request.toLeader) }
    case ..<90: mode.note(stored: Self.take(&answers, &random))
    case ..<94:
      plans[0] = group
      follow()
    case ..<98: plans[1] = group
    case 98:
      group.generation += 1
      group.policy.wal = Int.random(in: 0..<4, using: &random) == 0 ? .async : .automatic
    default:
      // The new daemon's clock has gone on.
      mode = CommitMode(counter: UInt64(now.components.seconds) * 1000)
      proofs = []
      answers = []
      follow()
      if bug == .newDaemonGoesAlone { isAhead = true }
    }
    if isInSync { timesInSync += 1 }
    return isInSync && isAhead
  }

  private mutating func follow() {
    mode.follow(generation: plans[0].generation, waitsForStandby: plans[0].waitsForStandby)
    mode.note(stored: plans[0].commits)
  }

  private mutating func store(_ state: CommitState, atLeader: Bool) {
    let stored = atLeader ? group.commits : standbyState
    if state.replaces(bug == .ignoresCounters ? nil : stored, in: atLeader ? group : plans[1]) {
      if atLeader { group.commits = state } else { standbyState = state }
    }
    answers += [atLeader ? group.commits : standbyState].compactMap(\.self)
  }

  private static func take<Value>(_ list: inout [Value], _ random: inout SeededGenerator) -> Value? {
    list.indices.randomElement(using: &random).map { list.remove(at: $0) }
  }
}

@Suite struct CommitModeTests {
  private func run(bug: CommitWorld.Bug?) -> (failingSeed: UInt64?, timesInSync: Int) {
    var timesInSync = 0
    for seed in UInt64(1)...200 {
      var world = CommitWorld(seed: seed, bug: bug)
      for _ in 0..<1000 where world.step() { return (seed, timesInSync) }
      timesInSync += world.timesInSync
    }
    return (nil, timesInSync)
  }

  @Test func aStandbyThatCountsAsInSyncHasEachCommit() {
    let result = run(bug: nil)
    #expect(result.failingSeed == nil && result.timesInSync > 5000)
  }

  @Test func eachSeededBugIsCaught() {
    for bug in CommitWorld.Bug.allCases { #expect(run(bug: bug).failingSeed != nil, "\(bug)") }
  }

  @Test func aFaultDelaysTheNextAttemptAndAnOrderlyStopDoesNot() {
    var mode = CommitMode(counter: 0)
    mode.follow(generation: 1, waitsForStandby: true)
    for isFault in [false, true] {
      mode.note(stored: mode.claim)
      mode.begin(now: .zero)
      #expect(mode.phase == .proving)
      mode.leave(isFault: isFault, now: .zero)
    }
    mode.note(stored: mode.claim)
    mode.begin(now: .seconds(1))
    #expect(!mode.waits)
    mode.begin(now: .seconds(2))
    #expect(mode.waits)
  }

  @Test func aClockThatWasSetBackDoesNotKeepCommitsWaiting() throws {
    var mode = CommitMode(counter: 0)
    mode.follow(generation: 1, waitsForStandby: true)
    mode.note(stored: CommitState(generation: 1, counter: 900, isInSync: true))
    #expect(mode.waits && mode.claim == CommitState(generation: 1, counter: 901, isInSync: false))
  }

  @Test func aStandbyThatRepeatsAnOldPositionAcknowledgesNothing() {
    var progress = StreamProgress(now: .zero)
    progress.note(primaryAt: 10, time: .seconds(1))
    progress.note(flushed: 10, replayed: 5, now: .seconds(2))
    progress.note(primaryAt: 20, time: .seconds(3))
    progress.note(flushed: 10, replayed: 5, now: .seconds(4))
    #expect(progress.acknowledgedAt == .seconds(2) && progress.heardAt == .seconds(4))
    #expect(progress.flushed.time == .seconds(1) && progress.replayed.time == nil)
  }
}
