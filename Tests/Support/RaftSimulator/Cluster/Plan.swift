package import SimulationEngine

/// The parameters that a seed picks for a run: its size, its speeds, and which faults occur how often. Each run enables
/// only some classes of faults, because some bugs show only when other faults are absent.
package struct Plan: Sendable {
  package var initialVoters: Int
  package var tick: VirtualTime = .milliseconds(30)
  package var electionTicks: Int
  package var heartbeatTicks: Int
  package var maximumInflight: Int
  package var maximumMessageBytes: Int
  package var maximumApplyingBytes: Int
  /// The duration of the fault phase.
  package var faultPhase: VirtualTime
  package var meanFaultPause: VirtualTime
  package var clients: Int
  package var keys: Int
  /// The duration of a sync on a healthy disk.
  package var sync: ClosedRange<VirtualTime>
  /// The duration of applying one batch.
  package var apply: ClosedRange<VirtualTime>
  package var link = Link()
  package var faults: [Fault] = []
  package var membershipPause: VirtualTime?
  package var compactionPause: VirtualTime?
  /// The percentage of nodes that use `RaftOptions.asyncStorageWrites`.
  package var asynchronousPercent: Int
  package var skewsClocks: Bool

  /// The number of sessions: one for each client, and one for the write after healing.
  package var sessions: Int { clients + 1 }
  package var electionTimeout: VirtualTime { electionTicks * tick }

  package init(random: inout SimulationRandom) {
    initialVoters = random.int(in: 3...7)
    electionTicks = 10
    heartbeatTicks = random.int(in: 1...3)
    maximumInflight = random.int(in: 2...16)
    maximumMessageBytes = random.pick([64, 256, 1024, 65536]) ?? 1024
    maximumApplyingBytes = random.pick([64, 1024, .max]) ?? .max
    faultPhase = .milliseconds(random.int(in: 4000...9000))
    meanFaultPause = .milliseconds(random.int(in: 150...900))
    clients = random.int(in: 2...6)
    keys = random.int(in: 2...5)
    sync = 100...(random.pick([500, 2000, 8000, 40_000]) ?? 500)
    apply = 50...random.int(in: 200...4000)
    asynchronousPercent = random.pick([0, 50, 100, 100]) ?? 100
    skewsClocks = random.chance(70)
    if random.chance(60) { link.dropPercent = random.int(in: 0...8) }
    if random.chance(50) { link.duplicatePercent = random.int(in: 0...10) }
    if random.chance(50) { link.reorderPercent = random.int(in: 0...15) }
    link.delay = 200...random.int(in: 500...15000)
    if random.chance(60) { membershipPause = .milliseconds(random.int(in: 150...1500)) }
    if random.chance(75) { compactionPause = .milliseconds(random.int(in: 100...1200)) }
    faults = Self.injected.filter { _ in random.chance(55) }
    // A member that loses its disk must be replaced, which needs membership changes.
    if membershipPause == nil, faults.contains(.wipe) || faults.contains(.bitFlip) {
      membershipPause = .milliseconds(800)
    }
  }

  /// The faults that `injectFault` can pick at random times.
  static let injected: [Fault] = [
    .slowLinks, .oneWayCut, .partition, .connectionClosed, .crash, .crashWhileWriting, .syncStall, .syncFailure,
    .bitFlip, .pause, .longOutage, .wipe,
    .leaderTransfer, .forgetLeader,
  ]
}
