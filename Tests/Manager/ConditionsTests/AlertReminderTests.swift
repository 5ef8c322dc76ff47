import ClusterModel
import ClusterStore
import Testing

@testable import Conditions

@Suite struct AlertReminderTests {
  private var view = StoreView()
  private var outbox = AlertOutbox(AlertReceiver(id: "a", name: "phone"))
  private var history = ConditionHistory()
  private var now = Timestamp(seconds: 1_000_000)
  private var texts: [String] = []
  private var destination = BackupDestination(id: "d", name: "nightly", repository: "/b")

  init() {
    destination.schedule = JobSchedule("0 0 29 2 *")
    view.set(destination)
    var check = BackupRecord(BackupRecord.check, at: "d")
    check.damage = BackupDamage("pack 12ab is missing", foundAt: now)
    view.set(check)
  }

  private mutating func pass(minutes: Int) throws {
    for _ in 0..<minutes {
      now = now + .seconds(60)
      let inputs = ConditionInputs(view: view, now: now)
      history.observe(BackupConditions.find(inputs) + StandbyConditions.find(inputs), after: .seconds(60), now: now)
      outbox.advance(history, unheard: [], in: view, now: now)
      guard let due = outbox.due(at: now) else { continue }
      let message = try AlertMessage(due, for: outbox.receiver, cluster: "c")
      texts.append(String(decoding: message.body ?? [], as: UTF8.self))
      outbox.delivered(due)
    }
  }

  @Test mutating func aCriticalAlertIsRepeatedDailyAndIncludesItsReason() throws {
    try pass(minutes: 23 * 60)
    #expect(texts.count == 1)
    outbox = AlertOutbox(outbox.receiver)
    try pass(minutes: 26 * 60)
    #expect(texts.count == 3)
    #expect(texts.allSatisfy { $0.contains("CRITICAL") && $0.contains("Reason: pack 12ab is missing") })
  }

  @Test mutating func deletingAFailingBackupDestinationReportsItsAlertAsWithdrawnNotResolved() throws {
    try pass(minutes: 5)
    view.remove(destination)
    try pass(minutes: 5)
    #expect(texts.last?.contains("WITHDRAWN") == true)
    #expect(texts.allSatisfy { !$0.contains("RESOLVED") })
  }

  @Test(arguments: [true, false])
  mutating func givingUpAPendingStandbyReportsItsAlertAsWithdrawn(deletesVolume: Bool) throws {
    view.remove(destination)
    var volume = ClusterVolume(id: "v", name: "rows")
    volume.nodeID = "n1"
    volume.hasData = true
    volume.standby = StandbyPolicy()
    view.set(volume)
    try pass(minutes: 5)
    #expect(texts.last?.contains("has no standby yet") == true)
    volume.standby = nil
    if deletesVolume { view.remove(volume) } else { view.set(volume) }
    try pass(minutes: 5)
    #expect(texts.last?.contains("WITHDRAWN") == true)
    #expect(texts.allSatisfy { !$0.contains("RESOLVED") })
  }

  @Test func aMailURLRequiresASenderAndRecipientsAndOmitsThemWhenPrinted() throws {
    let url = try AlertURL("smtps://me:p%40ss@mail.example.com:465?from=w@example.com&to=a@example.com,b@example.com")
    #expect(url.target == "smtps://mail.example.com:465")
    #expect(url.description == "smtps://mail.example.com:465/***")
    #expect(url.mail?.recipients == ["a@example.com", "b@example.com"])
    #expect(url.mail?.login == "me:p@ss")
    for query in ["", "?from=w@example.com", "?from=w@example.com&to=a@example.com%0D%0ABcc:x"] {
      #expect(throws: WarrenError.self) { try AlertURL("smtp://mail.example.com\(query)") }
    }
  }
}
