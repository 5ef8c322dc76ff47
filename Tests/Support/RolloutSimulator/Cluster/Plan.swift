import ClusterModel
import SimulationEngine

/// The parameters that a seed chooses for a run: its size, and which faults occur how often. Each run has only some
/// kinds of fault, because some bugs show only when other faults are absent.
package struct Plan: Sendable {
  /// The faults of nodes and leaders, which strike at random times.
  enum Trouble: CaseIterable {
    case drain, cutOff, machineDeath, replaceNode, leaderDeath
    /// Several nodes are cut off together, and return in any order.
    case siteOutage
  }

  enum Pinning: CaseIterable { case flag, volumePerSlot, sharedVolume }

  /// How the containers of one template behave.
  struct Behaviour {
    enum Fault: CaseIterable {
      case crashesSoon, crashesLater, cannotStart, neverReady, losesReadiness, noVariant, sometimesCrashes
    }

    var fault: Fault?
    var prepare: ClosedRange<VirtualTime>
    var readyAfter: ClosedRange<VirtualTime>

    init(fault: Fault?, random: inout SimulationRandom) {
      self.fault = fault
      prepare = .milliseconds(10)...(random.pick([.milliseconds(300), .seconds(3), .seconds(12)]) ?? .seconds(3))
      readyAfter = .milliseconds(10)...(random.pick([.milliseconds(500), .seconds(4)]) ?? .seconds(4))
    }
  }

  var nodes: Int
  var replicas: Int
  /// Whether the run has a global service. It also has a replicated one, unless `isGlobalOnly` is set.
  var hasGlobal: Bool
  var isGlobalOnly: Bool
  var troubles: [Trouble]
  /// How long users make changes and faults strike.
  var troublePhase: VirtualTime
  var meanUserPause: VirtualTime
  var meanTroublePause: VirtualTime
  /// The percentage of templates that have a fault.
  var badPercent: Int
  var behaviours: [Behaviour]
  /// The budget of one transaction, which decides how much of a plan is stored before the rest is planned anew.
  var transactionBytes: Int
  /// The latency between the store and a worker, in either direction.
  var link: ClosedRange<VirtualTime>
  /// The delay until the leader's control loops react to a change.
  var loop: ClosedRange<VirtualTime>
  /// Whether rollouts that are paused or staged at the end of the run are resumed or promoted.
  var resumesInTheEnd: Bool
  var usesReadiness: Bool
  var usesConstraints: Bool
  /// Whether templates may set `maxPerNode`. No policy asks for start-first then, which could wait for room for ever.
  var usesLimits: Bool
  /// The mechanism that pins the replicated service's slots to their nodes, if any.
  var pinning: Pinning?
  /// The first tasks keep losing readiness, and users replace each staged blue-green update with a rolling one. Random
  /// choices almost never reach that state.
  var abandonsBlueGreen = false

  init(random: inout SimulationRandom) {
    nodes = random.int(in: 2...4)
    replicas = random.int(in: 1...5)
    let kind = random.int(in: 0..<10)
    isGlobalOnly = kind == 0
    hasGlobal = kind <= 2
    troubles = Trouble.allCases.filter { $0 != .siteOutage && random.chance(40) }
    troublePhase = .seconds(random.int(in: 20...110))
    // In some runs, users make a change about every second, and so interrupt every step of a rollout.
    meanUserPause = random.chance(15) ? .milliseconds(random.int(in: 500...2500)) : .seconds(random.int(in: 4...25))
    meanTroublePause = .seconds(random.int(in: 4...25))
    badPercent = random.pick([0, 15, 30, 60]) ?? 30
    transactionBytes = random.pick([.max, .max, 6000, 2500]) ?? .max
    link = 0...(random.pick([.milliseconds(2), .milliseconds(300)]) ?? .milliseconds(2))
    loop = 0...(random.pick([.milliseconds(2), .milliseconds(150)]) ?? .milliseconds(2))
    resumesInTheEnd = random.chance(60)
    usesReadiness = random.chance(60)
    usesConstraints = random.chance(25)
    usesLimits = !usesConstraints && random.chance(15)
    let bad = badPercent
    behaviours = []
    for _ in 0..<12 {
      let fault = random.chance(bad) ? random.pick(Behaviour.Fault.allCases) : nil
      behaviours.append(Behaviour(fault: fault, random: &random))
    }
    // The first behaviour is that of the service's initial template, which must work.
    behaviours[0].fault = nil
    // These choices use a copy of the generator, so that they change no other choice of the seed.
    var copy = random
    var parent = random
    var forSites = parent.fork()
    if forSites.chance(20) {
      troubles = troubles.filter { $0 == .leaderDeath } + [.siteOutage]
      meanUserPause = max(meanUserPause, .seconds(40))
    }
    guard !usesConstraints, !usesLimits else { return }
    if copy.chance(25) {
      pinning = copy.pick(Pinning.allCases)
      // Pinned slots of a removed node would wait for an operator, so the run could not converge.
      troubles.removeAll { $0 == .replaceNode }
    } else if usesReadiness, copy.chance(20) {
      abandonsBlueGreen = true
      replicas = 5
      for index in behaviours.indices { behaviours[index].fault = index == 0 ? .losesReadiness : nil }
    }
  }

  func behaviour(of task: ClusterTask) -> Behaviour {
    behaviours[Int(task.spec.container.image.dropFirst()).map { $0 % behaviours.count } ?? 0]
  }
}
