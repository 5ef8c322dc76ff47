import ClusterModel
import Orchestration
package import SimulationEngine

/// A deterministic simulation of one standby group's lease on five machines, decided by one seed.
///
/// The product's `LeaseHolder`, `LeaseGrantor` and `Promotion` run inside models of a worker (`Daemon`) and of a leader
/// (`Leader`). `World` models time, the network and consensus, and `Machine` a clock, a journal and a fence.
///
/// `Faults` strike for 300 virtual seconds, and the network then stays as they left it. Safety (no reachable writer of
/// an old epoch) is checked after every event, and availability at the end. See docs/testing/simulation.md.
package final class LeaseSimulation: SimulatedRun {
  package enum Happening: String, CaseIterable, Sendable {
    case fault = "faults"
    case election = "elections"
    case answer = "answers of grantors"
    case reconfiguration = "changes of standby or mode"
    case automaticPromotion = "automatic promotions"
    case manualPromotion = "promotions by command"
    case stalledPromotion = "promotions for a stalled disk"
    case promotionAfterPowerCut = "promotions of a copy that aged in a power cut"
    case losslessFailover = "failovers to a final copy"
    case fenceLifted = "fences lifted for an orderly stop"
    case cancellation = "cancelled promotions"
    case failover = "failovers"
    case writerStarted = "starts of a writer"
    case writerStopped = "stops of a writer"
    case availabilityJudged = "runs that had to end with a writer"
    case addressJudged = "moments at which a machine had to give way at the address"
  }

  private static let faultsEnd = VirtualTime.seconds(300)
  /// The end of a run, which leaves time for the longest fault, `Promotion.bootTime` and a promotion.
  private static let end = faultsEnd + .seconds(240)

  package static var figureName: String { "commits" }
  package private(set) var events = 0
  package var figure: Int { world.log.count }
  package var trace: Trace { world.trace }
  package var counts: Counts<Happening> { world.counts }
  package var isUndecided: Bool { false }

  private let world: World
  private let isHarmless: Bool
  /// Whether the run has a single fault, which has to end in a failover.
  private let mustFailOver: Bool
  private var election = AddressElection()

  package convenience init(seed: UInt64, traceLines: Int) { self.init(seed: seed, traceLines: traceLines, bug: nil) }

  package init(seed: UInt64, traceLines: Int = 0, bug: SeededBug?) {
    world = World(seed: seed, traceLines: traceLines, bug: bug)
    isHarmless = world.random.chance(10)
    mustFailOver = !isHarmless && world.random.chance(15)
    if !isHarmless {
      world.maxLoss = mustFailOver ? .seconds(100) : world.random.pick([.seconds(400), .seconds(40)]) ?? .zero
    }
  }

  package func run() throws(LeaseViolation) {
    // The queued closures refer to the world, so clearing them breaks a retain cycle.
    defer { world.queue = EventQueue() }
    for machine in world.machines { machine.start() }
    tick()
    scheduleFaults()
    while let (time, event) = world.queue.next(), time < Self.end {
      world.now = time
      events += 1
      noteWrites()
      event()
      // A writer becomes reachable only by an event, so this covers every instant.
      if let broken = world.violation ?? brokenInvariant { throw LeaseViolation(property: broken) }
    }
    if mustFailOver, world.group.epoch == 1 { throw LeaseViolation(property: .recovery) }
    guard mustHaveWriter else { return }
    world.counts[.availabilityJudged] += 1
    if world.machine(world.group.primary)?.reachableEpoch != world.group.epoch || isFailoverDue {
      throw LeaseViolation(property: .availability)
    }
  }

  private func noteWrites() {
    for machine in world.machines {
      if let epoch = machine.reachableEpoch { world.lastWriteAt[epoch] = world.now }
    }
  }

  private func tick() {
    if let leader = world.workingLeader { leader.tick() } else if world.random.chance(50) { world.elect() }
    for machine in world.machines where machine.isAwake { machine.daemon?.tick() }
    if !election.tick(in: world) { world.violation = .addressMoves }
    world.after(world.time(upTo: 1), tick)
  }

  private func scheduleFaults() {
    let faults = Faults(world)
    if isHarmless {
      for second in [40, 250] { world.after(.seconds(second), faults.strikeHarmlessly) }
      return
    }
    if mustFailOver {
      return world.after(
        .seconds(40) + world.time(upTo: 60), world.random.chance(50) ? faults.cutPowerOfSite : faults.stallPrimary)
    }
    world.slowShare = world.random.pick([0, 0, 5, 40]) ?? 0
    if world.stopsInOrder { world.after(world.time(upTo: 20), faults.stopPrimaryInOrder) }
    for _ in 0..<world.random.int(in: 5...120) {
      world.after(world.random.int(in: 0..<Self.faultsEnd), faults.strike)
    }
    world.after(Self.faultsEnd) { self.world.slowShare = 0 }
  }

  private var brokenInvariant: LeaseViolation.Property? {
    if isHarmless, world.group.promotion != nil { return .noNeedlessFailover }
    // Any reachable writer of an old epoch is a violation, even without a second writer: the new one could start at any
    // instant after the switch.
    let current = world.group.epoch
    for machine in world.machines {
      if let epoch = machine.reachableEpoch, epoch < current, !world.unfencedEpochs.contains(epoch) {
        return .oneWriter
      }
    }
    return nil
  }

  private var mustHaveWriter: Bool {
    let group = world.group
    guard let primary = world.machine(group.primary), let standby = world.machine(group.standby) else { return false }
    if isFailoverDue || world.workingLeader?.machine.talks(to: primary) == true { return true }
    let agree = primary.daemon?.plan == group && standby.daemon?.plan == group
    return agree && group.promotion == nil && primary.talks(to: standby)
  }

  /// Whether the leader has lost the primary and reaches a fresh, fenced standby, so that a failover must happen.
  private var isFailoverDue: Bool {
    let group = world.group
    guard group.isAutomatic, let leader = world.workingLeader?.machine, let primary = world.machine(group.primary),
      let standby = world.machine(group.standby), let replica = standby.replica
    else { return false }
    let isFresh = replica.generation == group.generation && replica.isFenced && replica.age <= world.maxLoss
    return isFresh && leader.talks(to: standby) && !leader.talks(to: primary)
  }
}
