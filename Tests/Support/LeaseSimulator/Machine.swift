import ClusterModel
import Orchestration
import SimulationEngine

/// A machine's clock, disk and kernel: the state that outlives its daemon.
final class Machine {
  struct Writer {
    var epoch: UInt64
    /// When the fence closes, by the machine's clock. Nil without a fence.
    var fenceClosesAt: Duration?
  }

  struct Copy {
    var terms: LeaseTerms
    var isFenced: Bool
    var madeAt: VirtualTime
  }

  let id: NodeID
  /// The machine's bit in `cuts`.
  let bit: Int
  private unowned let world: World
  /// The speed of the machine's clock, in thousandths of real time.
  private let clockRate: Int

  var daemon: Daemon?
  var leader: Leader?
  var writer: Writer?
  var copy: Copy?
  /// The position in `World.log` of the plan that is in the machine's journal.
  var journaled = 0
  var bootedAt: VirtualTime? = 0
  /// A bit mask of the machines that this machine's packets do not reach.
  var cuts = 0
  var pausedUntil: VirtualTime = 0
  var diskFullUntil: VirtualTime = 0
  var plansStalledUntil: VirtualTime = 0
  /// The time in which the disk finishes no write.
  var stall: Range<VirtualTime> = 0..<0
  /// The files `alive` and `returned-leases.json`.
  var aliveAt = Timestamp.epoch
  var returned: ReturnedLease?

  init(_ number: Int, in world: World) {
    id = NodeID("n\(number)")
    bit = 1 << number
    self.world = world
    clockRate = world.random.pick([962, 1000, 1038]) ?? 1000
  }

  var clock: Duration { .nanoseconds(world.now * clockRate) }
  var isStalled: Bool { stall.contains(world.now) }
  var takesWrites: Bool { diskFullUntil <= world.now && !isStalled }
  func hasStalled(for seconds: Int) -> Bool { isStalled && world.now - stall.lowerBound >= .seconds(seconds) }
  var isAwake: Bool { daemon != nil && pausedUntil <= world.now }

  /// The epoch of the machine's writer, if clients can reach it. A client may be anywhere, even on this machine, so
  /// only the fence counts, and partitions do not.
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
    if daemon != nil, world.date - aliveAt > .seconds(40) { world.hasStaleMark = true }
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
