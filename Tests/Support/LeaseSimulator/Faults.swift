import ClusterModel
import Orchestration
import SimulationEngine

/// Injects faults and operator actions into the simulated cluster.
struct Faults {
  private enum Kind: CaseIterable {
    case partition, isolation, oneWayCuts, kill, pause, powerCut, fullDisk, stalledPlans, stalledDisk, reboot
    case election, newStandby, newMode, cancellation, command
    // Sequences of faults that would occur too rarely by chance.
    case siteRestart, repeatedPromotion, lostMachine, unsavedPlan, rebootAndDie, sitePowerCut
  }

  private let world: World
  /// Each run leaves some kinds out, so that the remaining ones coincide more often.
  private let kinds: [Kind]

  init(_ world: World) {
    self.world = world
    kinds = Kind.allCases.filter { world.random.chance(55) || $0 == .kill && world.stopsInOrder }
  }

  func strike() {
    let likely = [world.machine(world.group.primary), world.machine(world.group.standby), world.leader?.machine]
    let targets = world.random.chance(75) ? likely.compactMap(\.self) : world.machines
    guard let kind = world.random.pick(kinds), let target = world.random.pick(targets) else { return }
    let length = world.time(upTo: world.random.chance(50) ? 6 : 70)
    world.note(.fault, "\(kind) at \(target.id) for \(length / 1000) ms")
    switch kind {
    case .partition: partition(world.random.int(in: 0..<32))
    case .isolation: partition(world.random.chance(40) ? 0 : target.bit)
    case .oneWayCuts:
      for machine in world.machines { machine.cuts = world.random.int(in: 0..<32) & world.random.int(in: 0..<32) }
    case .kill where world.stopsInOrder: stopInOrder(target, for: length)
    case .kill:
      target.killDaemon()
      world.after(length, target.start)
    case .pause: target.pausedUntil = world.now + length
    case .powerCut, .lostMachine:
      target.cutPower()
      if kind == .lostMachine { world.workingLeader?.failOverByCommand() }
      world.after(length, target.start)
    case .fullDisk:
      for machine in world.random.chance(50) ? [target] : world.machines { machine.diskFullUntil = world.now + length }
    case .stalledPlans: target.plansStalledUntil = world.now + length
    case .stalledDisk:
      for machine in world.random.chance(70) ? [target] : world.machines {
        machine.stall = world.now..<world.now + world.time(upTo: 140)
      }
    case .reboot: reboot(target, after: length)
    case .rebootAndDie: rebootAndDie(target, after: length)
    case .sitePowerCut:
      let site =
        world.random.chance(50) ? world.machines : [world.group.primary, world.group.standby].compactMap(world.machine)
      for machine in site {
        machine.cutPower()
        world.after(length + world.time(upTo: 30), machine.start)
      }
    case .election: world.elect()
    case .unsavedPlan:
      for machine in world.machines { machine.diskFullUntil = world.now + length + 1 }
      world.after(length, restartSite)
      fallthrough
    case .newStandby:
      let standby = world.random.pick(world.machines.filter { $0.id != world.group.primary })
      reconfigure { $0.standby = standby?.id }
    case .newMode: reconfigure { $0.isAutomatic = world.random.chance(60) }
    case .cancellation: world.workingLeader?.cancel()
    case .command: world.workingLeader?.failOverByCommand()
    case .siteRestart: restartSite()
    case .repeatedPromotion: repeatPromotion()
    }
  }

  /// Most stops among the faults find no leader. This one comes before them, or among the first.
  func stopPrimaryInOrder() {
    if let primary = world.machine(world.group.primary) { stopInOrder(primary, for: world.time(upTo: 70)) }
  }

  /// The daemon ends after its wait for the leader, or earlier on a second signal.
  private func stopInOrder(_ machine: Machine, for length: VirtualTime) {
    guard let daemon = machine.daemon, machine.isAwake else { return }
    // By chance, a stop would hardly ever fall into a promotion.
    if world.random.chance(30) { world.workingLeader?.failOverByCommand() }
    daemon.expectStop()
    world.after(world.time(upTo: 5)) {
      guard machine.daemon === daemon else { return }
      if world.bug == .liftsFenceUnanswered { machine.writer?.fenceClosesAt = nil }
      machine.killDaemon()
      world.after(length, machine.start)
    }
  }

  private func reboot(_ machine: Machine, after length: VirtualTime) {
    guard let daemon = machine.daemon, machine.isAwake else { return }
    daemon.shutDown()
    world.after(world.time(upTo: 3)) {
      guard machine.daemon === daemon else { return }
      machine.cutPower()
      world.after(length, machine.start)
    }
  }

  /// A machine reboots while no failover is possible, and then reaches only one of its grantors before it dies.
  private func rebootAndDie(_ machine: Machine, after length: VirtualTime) {
    guard let standby = world.machine(world.group.standby), standby !== machine else { return }
    partition(machine.bit | standby.bit)
    reboot(machine, after: world.time(upTo: 3))
    if world.random.chance(50) { world.after(.seconds(1)) { partition(standby.bit) } }
    world.after(.seconds(15)) {
      machine.cutPower()
      standby.killDaemon()
      standby.start()
      partition(0)
      world.after(length * 2, machine.start)
    }
  }

  /// Stalls the primary's disk for good.
  func stallPrimary() { world.machine(world.group.primary)?.stall = world.now..<VirtualTime.max }

  /// Cuts the power of all machines for longer than `--max-loss`. The primary stays off.
  func cutPowerOfSite() {
    for machine in world.machines {
      machine.cutPower()
      if machine.id != world.group.primary { world.after(.seconds(200) + world.time(upTo: 10), machine.start) }
    }
  }

  /// Cuts off the primary and the standby of a recent plan and restarts them, so that they have only their journals.
  private func restartSite() {
    let terms = world.random.pick(Array(world.log.suffix(3)))
    let site = [terms?.primary, terms?.standby].compactMap(world.machine)
    partition(site.reduce(0) { $0 | $1.bit })
    for machine in site {
      machine.killDaemon()
      machine.start()
    }
  }

  /// A promotion is cancelled and begun again, while both nodes are slow to learn of it.
  private func repeatPromotion() {
    world.workingLeader?.failOverByCommand()
    world.after(world.time(upTo: 10)) {
      for machine in world.machines { machine.plansStalledUntil = world.now + world.time(upTo: 40) }
      world.workingLeader?.cancel()
      world.workingLeader?.failOverByCommand()
    }
  }

  /// Injects an outage that must cause no failover. It is over within 150 s.
  func strikeHarmlessly() {
    guard let primary = world.machine(world.group.primary) else { return }
    let kind = world.random.int(in: 0..<5)
    world.note(.fault, "harmless \(kind)")
    switch kind {
    case 0: primary.pausedUntil = world.now + world.time(upTo: 9)
    case 1:
      primary.killDaemon()
      world.after(world.time(upTo: 9), primary.start)
    case 2:
      for machine in world.machines {
        machine.cutPower()
        world.after(.seconds(30) + world.time(upTo: 100), machine.start)
      }
    case 3:
      let stall = world.now..<world.now + world.time(upTo: 140)
      for machine in world.machines { machine.stall = stall }
    default:
      for machine in world.machines {
        machine.cuts = ~0
        world.after(.seconds(30) + world.time(upTo: 25)) { machine.cuts = 0 }
      }
    }
  }

  private func partition(_ side: Int) {
    for machine in world.machines { machine.cuts = side & machine.bit == 0 ? side : ~side }
  }

  private func reconfigure(_ change: (inout LeaseTerms) -> Void) {
    guard world.workingLeader != nil, world.group.promotion == nil, world.stoppedDaemon == nil else { return }
    world.commit(.reconfiguration) {
      change(&$0)
      $0.generation += 1
    }
  }
}
