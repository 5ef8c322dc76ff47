import ClusterModel
import SimulationEngine

/// Models which machines would compete for the floating address, according to `AddressFitness`. Every machine is a peer
/// of every other, and the only service is the group's writer.
struct AddressElection {
  /// The time within which a machine that cannot serve must have given way to one that can.
  private static let limit = VirtualTime.seconds(30)

  private enum Failure { case daemonDeadOrHung, cutOff }

  private struct Candidate {
    weak var daemon: Daemon?
    var fitness = AddressFitness()
    /// When the daemon last marked the machine as fit, by the machine's clock.
    var markedAt: Duration?
    var failure: (kind: Failure, since: VirtualTime)?
  }

  private var candidates: [NodeID: Candidate] = [:]

  /// - Returns: false if a machine has kept its full priority although it has failed its clients for too long.
  mutating func tick(in world: World) -> Bool {
    for machine in world.machines {
      var candidate = candidates[machine.id] ?? Candidate()
      if candidate.daemon !== machine.daemon { candidate.fitness = AddressFitness() }
      candidate.daemon = machine.daemon
      if machine.isAwake, let daemon = machine.daemon {
        candidate.fitness.observe(reach(of: machine, daemon, in: world), at: machine.clock)
        candidate.markedAt = candidate.fitness.isFit ? machine.clock : nil
      }
      let failure = failure(of: machine, in: world)
      if failure != candidate.failure?.kind { candidate.failure = failure.map { ($0, world.now) } }
      candidates[machine.id] = candidate
    }
    return !world.machines.contains { machine in
      guard let since = candidates[machine.id]?.failure?.since, world.now - since > Self.limit else { return false }
      world.counts[.addressJudged] += 1
      return hasFullPriority(machine) && candidates[machine.id]?.fitness.yieldsToOtherHolder == false
    }
  }

  private func hasFullPriority(_ machine: Machine) -> Bool {
    candidates[machine.id]?.markedAt.map { machine.clock - $0 < AddressFitness.lifetime } ?? false
  }

  /// How the machine fails its clients, if it does. A machine that has the only manager never counts as cut off.
  private func failure(of machine: Machine, in world: World) -> Failure? {
    guard machine.isAwake else { return .daemonDeadOrHung }
    let isAlone = world.machines.allSatisfy { $0 === machine || !isLinked(machine, $0) }
    return isAlone && !world.managers.allSatisfy { $0 === machine } ? .cutOff : nil
  }

  private func reach(of machine: Machine, _ daemon: Daemon, in world: World) -> AddressFitness.Reach {
    let silent = world.machines.filter { !isLinked(machine, $0) }
    return AddressFitness.Reach(
      hasSession: world.workingLeader?.machine.talks(to: machine) == true, peers: world.machines.count - 1,
      silentPeers: silent.count, lostServices: silent.count { $0.id == daemon.plan.primary })
  }

  private func isLinked(_ machine: Machine, _ other: Machine) -> Bool {
    other.bootedAt != nil && machine.reaches(other) && other.reaches(machine)
  }
}
