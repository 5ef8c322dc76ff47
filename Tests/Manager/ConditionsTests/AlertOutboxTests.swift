import ClusterModel
import Testing

@testable import Conditions
@testable import ManagerTestKit

@Suite struct AlertOutboxTests {
  private var site: AlertSite

  init() throws {
    site = try AlertSite()
    try site.deploy { $0.labels[ServiceSpec.stackLabel] = "shop" }
  }

  @Test(arguments: [1, 7, 25]) mutating func aCrashLoopIsAlertedOnceAcrossLeaderChanges(crashesPerLeader: Int) throws {
    try site.pass(3600)
    for number in 1...50 {
      try site.crash(times: 1)
      if number.isMultiple(of: crashesPerLeader) { site.changeLeader() }
    }
    #expect(site.messages == ["+crash-loop"])
    try site.pass(80)
    site.changeLeader()
    try site.pass(300)
    #expect(site.messages == ["+crash-loop", "-crash-loop"])
    #expect(site.received.first?.condition.nextStep == "warren service logs web")
    #expect(!"\(site.received)".contains("PRIVATE"))
  }

  @Test mutating func anAvailableImageUpdateSendsOneAlertAndNoResolvedMessage() throws {
    try site.change("web") { $0.spec.imageUpdates = ImageUpdatePolicy() }
    var check = ImageCheck(service: "web", image: "web")
    check.newerTag = "2"
    check.announcedAt = site.cluster.now + .seconds(60 - 86_400)
    var stack = site.cluster.view.stack("shop") ?? ClusterStack(name: "shop")
    stack.imageChecks = [check]
    try site.cluster.update { try $0.put(stack) }
    try site.pass(10)
    site.changeLeader()
    try site.pass(300)
    #expect(site.messages == ["+image-available"] && site.outbox.receiver.notices.isEmpty)
  }

  @Test mutating func aShortFaultSendsNoAlert() throws {
    for _ in 0..<3 { try fail(for: 50, then: 30) }
    #expect(site.messages.isEmpty && site.outbox.receiver.notices.isEmpty)
  }

  @Test mutating func aRecurringFaultSendsAnAlertDespiteBriefRecoveries() throws {
    for _ in 0..<3 { try fail(for: 40, then: 6) }
    #expect(site.messages == ["+unhealthy"])
    #expect(!"\(site.received)".contains("PRIVATE"))
  }

  @Test mutating func aFlappingConditionIsReportedAsResolvedOnlyAfterItStopsFlapping() throws {
    for _ in 0..<12 {
      try fail(for: 90, then: 200)
      site.changeLeader()
    }
    #expect(site.messages == ["+unhealthy", "-unhealthy", "+unhealthy"])
    try site.pass(1200)
    #expect(site.messages.dropFirst(3) == ["-unhealthy"])
  }

  @Test mutating func aWarningIsSentAgainOnceWhenItBecomesCritical() throws {
    try site.deploy("api") { $0.mode = .replicated(replicas: 2) }
    try site.setHealthy(false, "api", slot: 1)
    for isHealthy in [true, false, true, false] {
      try site.setHealthy(isHealthy, "api", slot: 2)
      try site.pass(70)
    }
    #expect(site.received.map(\.condition.severity) == [.warning, .critical])
  }

  @Test mutating func aCrashLoopIsNotReportedAsResolvedWhileItsNodeIsSilentOrDown() throws {
    try site.crash(times: 15)
    site.changeLeader()
    site.unheard = ["n1"]
    try site.pass(300)
    site.unheard = []
    try site.lose("n1")
    try site.pass(300)
    #expect(site.messages == ["+crash-loop", "+node-down"])
    try site.cluster.addNode("n1")
    try site.pass(70)
    #expect(site.messages.dropFirst(2) == ["-crash-loop", "-node-down"])
  }

  @Test(arguments: ["", "n1", "shop", "web", "service/web"])
  mutating func silencingDelaysAnAlertAndDoesNotReportItAsResolved(_ target: String) throws {
    try site.silence(target, seconds: 300)
    try site.setHealthy(false)
    try site.pass(290)
    #expect(site.messages.isEmpty && site.conditions.map(\.isSilenced) == [true])
    try site.pass(20)
    try site.silence(target, seconds: 300)
    try site.pass(400)
    #expect(site.messages == ["+unhealthy"])
  }

  @Test mutating func aReceiverLimitedToAStackGetsOnlyAlertsAboutThatStackAndItsNodes() throws {
    var receiver = site.outbox.receiver
    receiver.stack = "shop"
    site.outbox = AlertOutbox(receiver)
    try site.deploy("other")
    try site.setHealthy(false, "other")
    try site.pass(100)
    try site.silence("shop", seconds: 300)
    try site.lose("n1")
    try site.pass(100)
    #expect(site.messages == ["+node-down"])
  }

  @Test mutating func aFailedAlertIsRetriedWithBackoffEvenAfterTheIncidentHasEnded() throws {
    site.refusal = DeliveryError("down")
    try fail(for: 1200, then: 100)
    #expect(pauses == [2, 4, 8, 16, 32, 64, 128, 256, 300, 300])
    site.changeLeader()
    site.refusal = nil
    try site.pass(300)
    #expect(site.messages == ["-unhealthy"] && site.outbox.receiver.failure == nil)
  }

  @Test mutating func anAlertDeliveredLateSaysThatTheServiceHasSinceBeenStopped() throws {
    site.refusal = DeliveryError("down")
    try site.setHealthy(false)
    try site.pass(70)
    try site.change("web") { $0.request(.stop) }
    site.refusal = nil
    try site.pass(70)
    #expect(site.messages == ["-unhealthy"])
    #expect(site.received.first?.condition.summary.hasSuffix("the service was stopped") == true)
  }

  @Test mutating func unsilencingAlertsWithoutATargetRemovesAllSilences() throws {
    try site.silence("n1", seconds: 300)
    try site.silence("", seconds: 0)
    #expect(AlertRules.silences(at: site.cluster.now, in: site.cluster.view).isEmpty)
  }

  @Test mutating func aNewLeaderStillHonorsTheRetryAfterHeaderFromAReceiver() throws {
    site.refusal = DeliveryError(status: 429, retryAfter: "600", now: site.cluster.now)
    try site.setHealthy(false)
    try site.pass(100)
    site.changeLeader()
    try site.pass(600)
    #expect(pauses == [600])
  }

  @Test mutating func aHeartbeatIsSentEveryMinuteAndStoresNothing() throws {
    var receiver = site.outbox.receiver
    receiver.format = .heartbeat
    site.outbox = AlertOutbox(receiver)
    try fail(for: 100, then: 100)
    #expect(pauses == [60, 60, 60] && site.outbox.receiver == receiver)
  }

  private var pauses: [Int64] { zip(site.attempts.dropFirst(), site.attempts).map { ($0 - $1).components.seconds } }

  private mutating func fail(for seconds: Int, then healthy: Int) throws {
    try site.setHealthy(false)
    try site.pass(seconds)
    try site.setHealthy(true)
    try site.pass(healthy)
  }
}
