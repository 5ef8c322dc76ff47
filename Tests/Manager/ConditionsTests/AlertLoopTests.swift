import ClusterModel
import ClusterSecurity
import ClusterStore
import Consensus
import NIOConcurrencyHelpers
import TestKit
import Testing

@testable import Conditions
@testable import ManagerCore
@testable import ManagerTestKit

/// Tests the alert loop on a real store that has one node, which is down.
@Suite struct AlertLoopTests {
  private struct Transport: AlertTransport {
    let targets = NIOLockedValueBox<[String]>([])

    func send(_ message: AlertMessage, to url: AlertURL) async throws {
      targets.withLockedValue { $0.append(url.target) }
      if url.target.hasSuffix("hangs") { try await ManualClock().sleep(for: .seconds(1)) }
    }

    func probe(_ url: AlertURL) {}
  }

  private let clock = ManualClock()
  private let transport = Transport()
  private let sealer: SecretSealer
  private let store: ClusterStore
  private let log: InstantLog

  private var sent: Int { transport.targets.withLockedValue { $0.count { $0.hasSuffix("good") } } }
  private var isRecorded: Bool { store.view.alertReceiver("good")?.notices.map(\.isDelivered) == [true] }

  init() async throws {
    let keys = SealingKeyring()
    sealer = SecretSealer { keys }
    let clock = clock
    store = ClusterStore(now: { clock.timestamp })
    log = InstantLog(store: store)
    let node = ClusterNode(id: "n1", roles: [.worker], description: NodeDescription(hostname: "n1"))
    try await store.update { try $0.put(node) }
    try await add("good")
  }

  private func add(_ name: String) async throws {
    let receiver = AlertReceiver(id: Identifier(name), name: name)
    try await store.update { try AlertRules.add(receiver, url: "https://h.example/\(name)", sealer: sealer, in: &$0) }
  }

  /// Runs the loop for one leadership. The deadline of a request passes only if `deadlines` is the loop's clock.
  private func lead(deadlines: ManualClock = ManualClock(), until isOver: (_ passes: Int) -> Bool) async throws {
    let loop = AlertLoop(
      loops: LoopContext(store: store, clock: clock, logger: APIFixture.logger),
      reader: ConditionReader(store: store) { .alone },
      sender: AlertSender(sealer: sealer, transport: transport, clock: deadlines), confirmQuorum: {}, connected: { [] })
    let task = Task { await loop.run() }
    var passes = 0
    try await eventually("the end of the leadership") {
      guard clock.sleepers > 0 else { return false }
      passes += 1
      clock.advance(by: .seconds(2))
      return isOver(passes)
    }
    task.cancel()
    await task.value
  }

  @Test func aNewLeaderDoesNotSendOrStoreADeliveredAlertAgain() async throws {
    try await lead { _ in isRecorded }
    let entries = log.count
    try await lead { $0 > 50 }
    #expect(sent == 1 && log.count == entries)
  }

  @Test func anAlertIsSentOnlyOnceEvenIfTheLeaderCannotWriteToTheStore() async throws {
    log.fail(with: WarrenError(.resourceExhausted, "the disk is full"))
    try await lead { passes in
      if sent > 0, passes > 60 { log.fail(with: nil) }
      return isRecorded
    }
    #expect(sent == 1)
  }

  @Test func aHungAlertReceiverIsReportedAndDoesNotDelayOtherReceivers() async throws {
    try await add("hangs")
    try await lead { _ in isRecorded }
    try await lead(deadlines: clock) { _ in store.view.alertReceiver("hangs")?.failure?.count ?? 0 >= 3 }
    let summaries = Conditions.find(ConditionInputs(view: store.view, now: store.now())).map(\.summary)
    #expect(summaries.contains("alert hangs cannot be delivered: the server did not answer within 15s"))
  }
}
