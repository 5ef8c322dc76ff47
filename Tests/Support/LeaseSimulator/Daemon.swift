import ClusterModel
import Orchestration
import SimulationEngine

/// One life of a worker's daemon. It drives `LeaseHolder` and `LeaseGrantor` as `LeaseReconciler` and `StandbyGrantor`
/// do in the product.
final class Daemon {
  private unowned let world: World
  private unowned let machine: Machine
  private let startedAt: Duration
  let registration: World.Registration
  private(set) var isShuttingDown = false
  private var position: Int
  private var holder: LeaseHolder?
  private var grantor: LeaseGrantor
  private weak var session: Leader?

  init(on machine: Machine, in world: World) {
    self.world = world
    self.machine = machine
    startedAt = machine.clock
    position = machine.journaled
    grantor = LeaseGrantor(.standby(machine.id), returned: machine.returned)
    let startedAt = max(world.date, machine.aliveAt + .milliseconds(1))
    let absentSince = machine.aliveAt + .seconds(40)
    registration = .init(startedAt: startedAt, absence: min(absentSince, startedAt)..<startedAt)
    machine.aliveAt = startedAt
    followPlan()
    if machine.writer?.epoch == plan.epoch { holder?.adoptWriter() }
    if world.bug == .restartRenewsFence { machine.writer?.fenceClosesAt? = self.startedAt + LeaseTerms.duration }
  }

  var plan: LeaseTerms { world.log[position] }
  var status: GrantorStatus { grantor.status(terms: plan, durable: durable, now: now) }
  private var now: Duration { machine.clock - startedAt }
  private var durable: LeaseTerms { world.bug == .planTakenForDurable ? plan : world.log[machine.journaled] }

  func tick() {
    followLeader()
    if machine.takesWrites { machine.journaled = position }
    if !machine.isStalled, world.date - machine.aliveAt >= .seconds(30) { machine.aliveAt = world.date }
    enforce()
    if world.random.chance(20) { replicate() }
  }

  /// Stops the writer, sends a last copy, and gives the lease back.
  func shutDown() {
    isShuttingDown = true
    machine.writer = nil
    guard replicate() || world.bug == .givesBackWithoutCopy, durable == plan, holder != nil,
      let standby = world.machine(plan.standby), let peer = standby.daemon
    else { return }
    let lease = ReturnedLease(by: registration.startedAt, generation: plan.generation)
    // A connection does not outlive the daemon that accepted it.
    world.send(from: machine, to: standby) {
      if standby.daemon === peer { peer.changeGrantor { $0.takeBack(lease, terms: peer.plan, now: peer.now) } }
    }
  }

  /// Asks the leader for a manual plan. Only that plan lifts the fence.
  func expectStop() {
    guard holder?.terms.isAutomatic == true, let session else { return }
    world.send(from: machine, to: session.machine) { [node = machine.id, daemon = registration.startedAt] in
      session.pause(for: daemon, on: node)
    }
  }

  /// Nil if the change cannot be stored.
  @discardableResult
  private func changeGrantor<Value>(_ change: (inout LeaseGrantor) -> Value) -> Value? {
    var changed = grantor
    let value = change(&changed)
    if changed.returned != machine.returned, changed.returned != nil || world.bug != .grantNotStored {
      guard machine.takesWrites else { return nil }
      machine.returned = changed.returned
    }
    grantor = changed
    return value
  }

  private func followLeader() {
    if let old = session, old.machine.leader !== old || !machine.talks(to: old.machine) { session = nil }
    if session == nil, let leader = world.workingLeader, machine.talks(to: leader.machine) {
      session = leader
      position = world.log.count - 1
      leader.openSession(of: machine)
      if world.bug != .startNotStored || world.registered[machine.id] == nil {
        world.registered[machine.id] = registration
      }
    }
    session?.heartbeat(of: machine)
    if session != nil, session === world.leader, machine.plansStalledUntil <= world.now, !machine.isStalled {
      position = min(position + 1, world.log.count - 1)
    }
    followPlan()
  }

  private func followPlan() {
    holder = plan.primary == machine.id ? holder ?? LeaseHolder(plan, now: now) : nil
    holder?.follow(plan, now: now)
  }

  func renew() {
    guard machine.daemon === self else { return }
    world.after(Int(LeaseTerms.renewalInterval / .microseconds(1))) { self.machine.whenAwake(self.renew) }
    guard let terms = holder?.terms else { return }
    let node = machine.id
    if let session { ask(.leader, on: session.machine) { session.answer(node, epoch: terms.epoch) } }
    if let standby = world.machine(terms.standby), world.bug != .standbyNotAsked {
      ask(.standby(standby.id), on: standby) { [startedAt = registration.startedAt] in
        standby.daemon?.answer(node, daemon: startedAt, epoch: terms.epoch)
      }
    }
  }

  private func answer(_ node: NodeID, daemon: Timestamp, epoch: UInt64) -> LeaseAnswer? {
    changeGrantor { $0.answer(node, daemon: daemon, epoch: epoch, terms: plan, now: now) }
  }

  private func ask(_ role: LeaseGrantor.Role, on other: Machine, _ decide: @escaping () -> LeaseAnswer?) {
    world.send(from: machine, to: other) { [self, asked = plan, askedAt = now] in
      guard let answer = decide() else { return }
      world.send(from: other, to: machine) { [self] in
        guard machine.daemon === self else { return }
        world.note(.answer, "\(role) to \(machine.id): \(answer)")
        holder?.take(answer, from: role, asked: asked, askedAt: world.bug == .leaseCountedFromAnswer ? now : askedAt)
        enforce()
      }
    }
  }

  private func enforce() {
    if let writer = machine.writer, writer.epoch != holder?.terms.epoch || holder?.mustStop(now: now) == true {
      // Stopping a container takes a random time.
      guard world.random.chance(20) else { return }
      machine.writer = nil
      world.note(.writerStopped, "\(machine.id)")
    }
    guard let holder, !isShuttingDown else { return }
    if machine.writer == nil, holder.mayStart(now: now) || world.bug == .startsWithoutGrant { startWriter() }
    if !plan.isAutomatic {
      machine.writer?.fenceClosesAt = nil
    } else if let start = holder.leaseStart {
      machine.writer?.fenceClosesAt = startedAt + start + LeaseTerms.duration
    }
  }

  private func startWriter() {
    machine.writer = Machine.Writer(epoch: plan.epoch, fenceClosesAt: .zero)
    world.note(.writerStarted, "\(machine.id) in epoch \(plan.epoch)")
    if let end = world.supersededAt[plan.epoch], let boot = machine.bootedAt, boot > end {
      world.violation = .returningNode
    }
  }

  @discardableResult
  private func replicate() -> Bool {
    guard let holder, let standby = world.machine(plan.standby), machine.talks(to: standby),
      standby.daemon?.plan == plan, plan.promotion == nil, standby.takesWrites, !machine.isStalled
    else { return false }
    let isArmed = machine.writer == nil || machine.writer?.fenceClosesAt != nil
    let wasFenced = standby.copy?.terms == plan && standby.copy?.isFenced == true
    let isFenced = wasFenced || holder.isFenced(durable: durable, isArmed: isArmed)
    standby.copy = Machine.Copy(terms: plan, isFenced: isFenced, madeAt: world.now)
    return true
  }
}
