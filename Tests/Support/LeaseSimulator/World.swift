import ClusterModel
import Orchestration
import SimulationEngine

/// Time, the network and the committed log. Consensus is abstract: the newest leader commits while it has a quorum.
final class World {
  /// The stored facts about a node's daemon.
  struct Registration {
    var startedAt: Timestamp
    var absence: PowerCut.Period?
  }

  var maxLoss = Duration.seconds(400)
  var registered: [NodeID: Registration] = [:]
  /// The last time at which clients could write in each epoch.
  var lastWriteAt: [UInt64: VirtualTime] = [:]
  /// Whether a daemon ended while it hung or its disk was stalled. The next daemon takes that time for an absence.
  var hasStaleMark = false
  /// Whether daemons stop in order in this run, instead of being killed.
  let stopsInOrder: Bool
  /// See `StandbyGroup.stoppedDaemon`.
  var stoppedDaemon: Timestamp?
  let bug: SeededBug?
  var random: SimulationRandom
  var trace: Trace
  var counts = Counts<LeaseSimulation.Happening>()
  var queue = EventQueue<() -> Void>()
  var now: VirtualTime = 0
  var violation: LeaseViolation.Property?

  var machines: [Machine] = []
  var managers: [Machine] = []
  /// The newest leader. A deposed leader lives on in its `Machine` until it notices.
  var leader: Leader?
  /// Every committed version of the group's terms, oldest first.
  private(set) var log: [LeaseTerms]
  /// When each epoch ended.
  var supersededAt: [UInt64: VirtualTime] = [:]
  /// Epochs that an operator ended without a fence.
  var unfencedEpochs: Set<UInt64> = []
  /// The percentage of messages that are delayed by seconds.
  var slowShare = 0

  init(seed: UInt64, traceLines: Int, bug: SeededBug?) {
    self.bug = bug
    stopsInOrder = seed.isMultiple(of: 5)
    random = SimulationRandom(seed: seed)
    trace = Trace(isOn: traceLines > 0, limit: traceLines)
    log = [LeaseTerms(epoch: 1, generation: 1, primary: "n0", standby: "n1", isAutomatic: true)]
    machines = (0..<5).map { Machine($0, in: self) }
    managers = (random.pick([[0, 1, 2], [2, 3, 4], [1, 2, 3], [4], [0, 1, 2, 3, 4]]) ?? []).map { machines[$0] }
  }

  var date: Timestamp { Timestamp(nanosecondsSinceEpoch: Int64(now) * 1000) }
  var group: LeaseTerms { log[log.count - 1] }
  /// The leader, or nil if there is none or it has no quorum.
  var workingLeader: Leader? { leader?.isConfirmed == true ? leader : nil }

  func machine(_ id: NodeID?) -> Machine? { machines.first { $0.id == id } }

  func commit(_ happening: LeaseSimulation.Happening, _ change: (inout LeaseTerms) -> Void) {
    var terms = group
    change(&terms)
    log.append(terms)
    leader?.view = terms
    note(happening, "\(terms)")
  }

  func note(_ happening: LeaseSimulation.Happening, _ detail: @autoclosure () -> String) {
    counts[happening] += 1
    trace.note(now, "\(happening): \(detail())")
  }

  func after(_ delay: VirtualTime, _ event: @escaping () -> Void) { queue.schedule(event, at: now + delay) }

  /// A random time of up to that many seconds.
  func time(upTo seconds: Int) -> VirtualTime { random.int(in: 1...VirtualTime.seconds(seconds)) }

  func send(from sender: Machine, to receiver: Machine, _ arrive: @escaping () -> Void) {
    guard sender.reaches(receiver) else { return }
    after(random.chance(slowShare) ? time(upTo: 20) : random.int(in: 100...50_000)) { receiver.whenAwake(arrive) }
  }

  func hasQuorum(_ manager: Machine) -> Bool { managers.count(where: manager.talks) * 2 > managers.count }

  /// Elects a new leader, if any manager has a quorum. The old leader may take a while to notice.
  func elect() {
    if let old = leader.take() {
      after(time(upTo: slowShare > 0 ? 60 : 2)) { if old.machine.leader === old { old.machine.leader = nil } }
    }
    guard let winner = random.pick(managers.filter(hasQuorum)) else { return }
    leader = Leader(on: winner, in: self)
    winner.leader = leader
    note(.election, "\(winner.id)")
  }
}
