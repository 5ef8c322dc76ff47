import ClusterModel
import SimulationEngine

/// Which machines would win the floating address, by `AddressFitness`. Every machine is a peer of every other, and the
/// one service is the group's writer.
struct AddressElection {
  /// The time within which a machine that cannot serve must have lost to one that can.
  private static let limit = VirtualTime.seconds(30)

  private struct Candidate {
    weak var daemon: Daemon?
    var fitness = AddressFitness()
    /// By the machine's clock.
    var markedAt: Duration?
    var hasFailedSince: VirtualTime?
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
      candidate.hasFailedSince = hasFailed(machine, in: world) ? candidate.hasFailedSince ?? world.now : nil
      candidates[machine.id] = candidate
    }
    return !world.machines.contains { machine in
      guard let since = candidates[machine.id]?.hasFailedSince, world.now - since > Self.limit else { return false }
      world.counts[.addressJudged] += 1
      return hasFullPriority(machine) && candidates[machine.id]?.fitness.yieldsToOtherHolder == false
    }
  }

  func hasFullPriority(_ machine: Machine) -> Bool {
    candidates[machine.id]?.markedAt.map { machine.clock - $0 < AddressFitness.lifetime } ?? false
  }

  /// Its daemon is dead or hung, or it is cut off from all others.
  private func hasFailed(_ machine: Machine, in world: World) -> Bool {
    let isAlone = world.machines.allSatisfy { $0 === machine || !isLinked(machine, $0) }
    return !machine.isAwake || isAlone && !world.managers.allSatisfy { $0 === machine }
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
