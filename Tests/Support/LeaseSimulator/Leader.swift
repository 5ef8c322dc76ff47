import ClusterModel
import Orchestration
import SimulationEngine

/// One term of a leader. It drives `LeaseGrantor` and `Promotion` as `LeaderLeases` does in the product.
final class Leader {
  unowned let machine: Machine
  private unowned let world: World
  /// This leader's view of the group, which goes stale once it is deposed.
  var view: LeaseTerms
  private let startedAt: Duration
  private var grantor = LeaseGrantor(.leader)
  private var connectedAt: [NodeID: Duration] = [:]
  private var heardAt: [NodeID: Duration] = [:]

  init(on machine: Machine, in world: World) {
    self.machine = machine
    self.world = world
    view = world.group
    startedAt = machine.clock
  }

  /// Whether a read barrier or a commit succeeds.
  var isConfirmed: Bool { world.leader === self && machine.leader === self && world.hasQuorum(machine) }
  private var now: Duration { machine.clock - startedAt }
  private var status: GrantorStatus { grantor.status(terms: view, durable: view, now: now) }

  func openSession(of node: Machine) { connectedAt[node.id] = now }
  func heartbeat(of node: Machine) { heardAt[node.id] = now }
  private func isDown(_ node: NodeID) -> Bool { now - heardAt[node, default: .zero] > .seconds(10) }

  func answer(_ node: NodeID, epoch: UInt64) -> LeaseAnswer? {
    guard machine.leader === self, isConfirmed || world.bug == .noReadBarrier else { return nil }
    return grantor.answer(node, epoch: epoch, terms: view, now: now)
  }

  /// Models `StandbyGroups.pause`.
  func pause(for daemon: Timestamp, on node: NodeID) {
    guard isConfirmed, Promotion.mayLiftFence(of: node, view), world.registered[node]?.startedAt == daemon else {
      return
    }
    world.stoppedDaemon = daemon
    setMode(isAutomatic: false, .fenceLifted)
  }

  private func setMode(isAutomatic: Bool, _ happening: LeaseSimulation.Happening) {
    world.commit(happening) {
      if $0.isAutomatic != isAutomatic { $0.generation += 1 }
      $0.isAutomatic = isAutomatic
    }
  }

  func tick() {
    if let stopped = world.stoppedDaemon, stopped != world.registered[view.primary]?.startedAt, view.promotion == nil {
      world.stoppedDaemon = nil
      setMode(isAutomatic: true, .reconfiguration)
    }
    guard let standby = world.machine(view.standby) else { return }
    let isLeaving = world.machine(view.primary)?.daemon?.isShuttingDown == true
    guard view.promotion != nil || isDown(view.primary) || hasPrimaryStalledAlone || isLeaving else { return }
    if isDown(standby.id) { return cancel() }
    world.send(from: machine, to: standby) { [self, asked = view] in
      guard let status = standby.daemon?.status else { return }
      world.send(from: standby, to: machine) { [self, replica = standby.replica] in
        if isConfirmed, view == asked { decide(standby.id, status, replica) }
      }
    }
  }

  private var hasPrimaryStalledAlone: Bool {
    !isDown(view.primary) && world.machine(view.primary)?.hasStalled(for: 60) == true
      && world.machine(view.standby)?.hasStalled(for: 50) == false
  }

  private func decide(_ node: NodeID, _ standby: GrantorStatus, _ replica: Promotion.Replica?) {
    let isFinal = Promotion.isFinal(standby.returned, view, registered: world.registered[view.primary]?.startedAt)
    let copiedAt = world.machine(node)?.copy?.madeAt ?? 0
    let atStake = Duration.microseconds(world.lastWriteAt[view.epoch, default: 0] - copiedAt)
    if let promotion = view.promotion {
      guard Promotion.step(of: promotion, leader: status, standby: standby, isFinal: isFinal) == .promote else {
        return
      }
      if isFinal { world.note(.losslessFailover, "to \(node)") }
      if isFinal, atStake > .zero { world.violation = .finalCopy }
      return promote(node)
    }
    var counted = replica
    counted?.isFinal = isFinal
    counted?.age -= timeWithoutWrites(on: node, standby, copyAge: replica?.age ?? .zero)
    let obstacle = Promotion.obstacle(
      view, maxLoss: world.maxLoss, isPrimaryDown: isDown(view.primary) || hasPrimaryStalledAlone || isFinal,
      replica: counted, leader: status,
      standby: connectedAt[node].map { grantor.observe(standby, connectedFor: now - $0, now: now) })
    guard obstacle == nil || obstacle == .primaryMayReturn && hasPrimaryStalledAlone else { return }
    if hasPrimaryStalledAlone { world.note(.stalledPromotion, "\(view.primary)") }
    if !isFinal, replica?.age ?? .zero > world.maxLoss { world.note(.promotionAfterPowerCut, "\(node)") }
    // The standby's answer may have been under way for 20 s, and clock rates differ.
    if atStake > world.maxLoss + .seconds(30), !world.hasStaleMark { world.violation = .maxLoss }
    begin(.automaticPromotion)
  }

  private func timeWithoutWrites(on node: NodeID, _ standby: GrantorStatus, copyAge: Duration) -> Duration {
    PowerCut(
      standby: world.registered[node]?.absence, managers: world.managers.map { world.registered[$0.id]?.absence }
    )
    .timeWithoutWrites(
      since: world.date + copyAge * -1, standbySilence: standby.silence, leaderSilence: status.silence,
      now: world.date)
  }

  /// Models `volume failover`, but only in the cases in which it promises safety: the copy is fenced, or the primary's
  /// machine is really off.
  func failOverByCommand() {
    guard view.promotion == nil, let copy = world.machine(view.standby)?.copy, copy.terms == view,
      let primary = world.machine(view.primary)
    else { return }
    if !copy.isFenced {
      guard primary.bootedAt == nil, world.log[primary.journaled] == view else { return }
      world.unfencedEpochs.insert(view.epoch)
    }
    begin(.manualPromotion)
  }

  func cancel() {
    if view.promotion != nil { world.commit(.cancellation) { $0.promotion = nil } }
  }

  private func begin(_ happening: LeaseSimulation.Happening) {
    world.commit(happening) { $0.promotion = OperationID("p\(world.log.count)") }
  }

  private func promote(_ node: NodeID) {
    world.supersededAt[view.epoch] = world.now
    world.commit(.failover) {
      $0.epoch += 1
      $0.generation += 1
      $0.primary = node
      $0.standby = world.random.pick(world.machines.filter { $0.id != node })?.id
      $0.promotion = nil
    }
  }
}
