import ClusterModel
import HostNetwork
import Logging
import NIOConcurrencyHelpers
import TestKit
import Testing

@testable import Worker

@Suite struct AddressReconcilerTests {
  private struct Machine {
    var isInstalled = true
    var interfaces = [LANInterface(name: "eth0", address: IPv4Address(bytes: [10, 0, 0, 1]), prefixLength: 24)]
    var running: VRRPInstance?
    var held: IPv4Address?
    var failure: WarrenError?
    var isFit = false
    /// The MAC address of another machine that answers for the floating address.
    var rival: String?
    var calls: [String] = []
  }

  private struct Host: VRRPHost {
    let machine = NIOLockedValueBox(Machine())

    var state: Machine { machine.withLockedValue { $0 } }
    var isInstalled: Bool { state.isInstalled }
    var interfaces: [LANInterface] { state.interfaces }
    var heldAddress: IPv4Address? { state.held }
    var running: VRRPInstance? { state.running }

    func edit(_ change: (inout Machine) -> Void) { machine.withLockedValue(change) }
    func resolve(_ ip: IPv4Address, on lan: LANInterface) -> String? { state.rival }
    func mark(isFit: Bool) { edit { $0.isFit = isFit } }
    func reload(_ instance: VRRPInstance) { record("reload", instance) }

    func start(_ instance: VRRPInstance) throws {
      if let failure = state.failure { throw failure }
      record("start", instance)
    }

    func stop() {
      if running != nil { record("stop", nil) }
      edit { $0.held = nil }
    }

    private func record(_ call: String, _ instance: VRRPInstance?) {
      edit {
        $0.calls.append(call)
        $0.running = instance
      }
    }
  }

  private let host = Host()
  private let clock = ManualClock()

  private func proxy(_ id: TaskID = "p") -> TaskContainer {
    var task = ClusterTask.sample(id)
    task.serviceName = IngressProxy.service
    task.spec.container.labels[ServiceSpec.stackLabel] = IngressProxy.stack
    task.spec.container.args = [IngressProxy.fileProviderArgument]
    return TaskContainer(task: task, attempt: 1)
  }

  private func plan(_ ip: Int = 50, peer: Int = 2) -> Assignment {
    let lan = host.interfaces[0].subnet
    var state = Assignment()
    state.ingress.updated = [.address(AddressPlan(ip: lan[ip], peers: [lan[peer]]))]
    return state
  }

  private func daemon(journal: Assignment) async -> AddressReconciler {
    let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
    let address = AddressReconciler(host: host, clock: clock, logger: logger)
    await address.take(journal)
    await address.reconcile()
    _ = await address.restore([AdoptedContainer(container: proxy(), isServing: true)])
    await address.reconcile()
    return address
  }

  private func state(_ address: AddressReconciler) async -> AddressStatus.State? {
    await address.reconcile()
    return await address.describe(NodeDescription(hostname: "n")).floatingAddress?.state
  }

  @Test func theFloatingAddressIsReleasedBeforeTheLastProxyStops() async {
    let address = await daemon(journal: plan())
    await address.transition(proxy("new"), to: .serving)
    await address.transition(proxy(), to: .stopping)
    #expect(await state(address) == .backup)
    await address.transition(proxy("new"), to: .stopping)
    #expect(host.state.calls == ["start", "stop"])
    #expect(await state(address) == .proxyNotReady)
  }

  @Test func anIsolatedNodeGivesUpTheFloatingIPWhenAnotherNodeClaimsIt() async throws {
    let address = await daemon(journal: plan())
    host.edit { $0.held = $0.running?.ip }
    let watch = Task { await address.watch { .init(hasSession: false, peers: 2, silentPeers: 2, lostServices: 1) } }
    defer { watch.cancel() }
    try await eventually("an unfit node") {
      clock.advance(by: .seconds(1))
      return await !address.isFit
    }
    #expect(await state(address) == .holding)
    #expect(!host.state.isFit && host.running?.isQuiet == true)
    host.edit { $0.rival = "02:00:00:00:00:02" }
    #expect(await state(address) == .cutOff)
    host.edit { $0.rival = nil }
    #expect(await state(address) == .backup)
  }

  @Test func keepalivedIsReloadedForNewPeersAndRestartedForANewAddress() async {
    let address = await daemon(journal: plan())
    var removal = Assignment()
    removal.ingress.removed = plan().ingress.updated.map(\.id)
    for change in [plan(), plan(peer: 3), plan(60), removal] {
      await address.take(change)
      await address.reconcile()
    }
    #expect(host.state.calls == ["start", "reload", "stop", "start", "stop"])
    #expect(await state(address) == nil)
  }

  @Test func aNewDaemonAdoptsKeepalivedEvenWithoutItsJournal() async {
    _ = await daemon(journal: plan())
    _ = await daemon(journal: plan())
    let address = await daemon(journal: Assignment())
    #expect(host.state.calls == ["start", "reload"])
    await address.take(.complete([]))
    await address.reconcile()
    #expect(host.running == nil)
  }

  @Test func aKilledKeepalivedIsCleanedUpAndRestarted() async throws {
    let address = await daemon(journal: plan())
    host.edit { $0.held = $0.running?.ip }
    #expect(await state(address) == .holding)
    async let _ = address.run()
    try await eventually("the loop sleeps") { clock.sleepers == 1 }
    host.edit { $0.running = nil }
    clock.advance(by: .seconds(1))
    try await eventually("a restart") { host.running != nil }
    #expect(host.heldAddress == nil)
  }

  @Test func aNodeReportsWhyItCannotHoldTheFloatingAddress() async {
    host.edit { $0.isInstalled = false }
    let address = await daemon(journal: plan(300))
    #expect(await state(address) == .otherNetwork)
    await address.take(plan(1))
    #expect(await state(address) == .failed)
    await address.take(plan())
    #expect(await state(address) == .keepalivedMissing)
    host.edit { $0.isInstalled = true }
    host.edit { $0.failure = WarrenError(.internalError, "broken") }
    #expect(await state(address) == .failed)
    #expect(host.state.calls.isEmpty)
    host.edit { $0.failure = nil }
    #expect(await state(address) == .backup)
  }
}
