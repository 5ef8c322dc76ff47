import ClusterModel
import Orchestration
import SimulationEngine

/// A machine's clock, disk and kernel: what outlives its daemon.
final class Machine {
  struct Writer {
    var epoch: UInt64
    /// By the machine's clock; nil without a fence.
    var fenceClosesAt: Duration?
  }

  struct Copy {
    var terms: LeaseTerms
    var isFenced: Bool
    var madeAt: VirtualTime
  }

  let id: NodeID
  /// Its bit in `cuts`.
  let bit: Int
  private unowned let world: World
  /// In thousandths of real time.
  private let clockRate: Int

  var daemon: Daemon?
  var leader: Leader?
  var writer: Writer?
  var copy: Copy?
  /// The position in the log of the plan in the journal.
  var journaled = 0
  var bootedAt: VirtualTime? = 0
  /// The machines that its packets do not reach.
  var cuts = 0
  var pausedUntil: VirtualTime = 0
  var diskFullUntil: VirtualTime = 0
  var plansStalledUntil: VirtualTime = 0

  init(_ number: Int, in world: World) {
    id = NodeID("n\(number)")
    bit = 1 << number
    self.world = world
    clockRate = world.random.pick([962, 1000, 1038]) ?? 1000
  }

  var clock: Duration { .nanoseconds(world.now * clockRate) }
  var isAwake: Bool { daemon != nil && pausedUntil <= world.now }

  /// A client may be anywhere, also on this machine, so only the fence counts.
  var reachableEpoch: UInt64? {
    guard let writer else { return nil }
    if world.bug != .noKernelFence, let end = writer.fenceClosesAt, end <= clock { return nil }
    return writer.epoch
  }

  var replica: Promotion.Replica? {
    copy.map {
      Promotion.Replica(
        epoch: $0.terms.epoch, generation: $0.terms.generation, isFenced: $0.isFenced,
        age: .microseconds(world.now - $0.madeAt))
    }
  }

  func reaches(_ other: Machine) -> Bool { other === self || cuts & other.bit == 0 }
  func talks(to other: Machine) -> Bool { isAwake && other.isAwake && reaches(other) && other.reaches(self) }

  func whenAwake(_ event: @escaping () -> Void) {
    if pausedUntil > world.now { world.after(pausedUntil - world.now) { self.whenAwake(event) } } else { event() }
  }

  func start() {
    guard daemon == nil else { return }
    bootedAt = bootedAt ?? world.now
    daemon = Daemon(on: self, in: world)
    daemon?.renew()
  }

  func killDaemon() {
    daemon = nil
    leader = nil
    pausedUntil = 0
  }

  func cutPower() {
    killDaemon()
    writer = nil
    bootedAt = nil
  }
}
