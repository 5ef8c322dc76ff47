import ClusterModel
import Foundation
import Testing

@testable import Conditions

@Suite struct AlertMessageTests {
  private func message(_ summaries: [String], _ format: AlertReceiver.Format) throws -> AlertMessage {
    var receiver = AlertReceiver(id: "a", name: "phone")
    receiver.format = format
    let notices = summaries.map {
      AlertNotice(Condition("test", .critical, .cluster, since: .epoch, summary: $0, nextStep: "look"))
    }
    return try AlertMessage(notices, for: receiver, cluster: "c")
  }

  private func text(of message: AlertMessage) throws -> String {
    let body = try #require(message.body)
    guard message.headers["Content-Type"] == "application/json" else { return String(decoding: body, as: UTF8.self) }
    let object = try #require(try JSONSerialization.jsonObject(with: Data(body)) as? [String: Any])
    return try #require((object["text"] ?? object["content"]) as? String)
  }

  @Test func markupInAnAlertIsSentAsPlainText() throws {
    let summary = "<!channel> & ``` \"a_b_c\"\nline"
    #expect(try text(of: message([summary], .slack)).contains("&lt;!channel&gt; &amp; ``` \"a_b_c\" line"))
    #expect(try text(of: message([summary], .json)).contains("<!channel> & ``` \"a_b_c\" line"))
    let discord = try text(of: message([summary], .discord))
    #expect(discord.hasPrefix("```\n") && discord.hasSuffix("\n```") && discord.count { $0 == "`" } == 6)
  }

  @Test(arguments: [AlertReceiver.Format.json, .slack, .discord, .ntfy, .email])
  func anAlertLinksToTheDashboardPageOfItsStack(_ format: AlertReceiver.Format) throws {
    var receiver = AlertReceiver(id: "a", name: "phone")
    receiver.format = format
    var condition = Condition("crash-loop", .critical, .service("shop_db"), since: .epoch, summary: "", nextStep: "")
    condition.stacks = ["shop"]
    var dashboard = DashboardSettings(sealedKeys: [])
    dashboard.host = "warren.example.com"
    let notices = Array(repeating: AlertNotice(condition), count: 100)
    let made = try AlertMessage(notices, for: receiver, cluster: "c", dashboard: DashboardLinks(dashboard, nodes: []))
    let link = "https://warren.example.com:24780/#/stack/shop"
    #expect(try text(of: made).contains("Dashboard: \(link)"))
    if format == .ntfy { #expect(made.headers["Click"] == link) }
    if format == .discord { #expect(try text(of: made).hasSuffix("```\n<\(link)>") && text(of: made).count <= 2000) }
  }

  @Test(arguments: [(AlertReceiver.Format.discord, 2000), (.slack, 4000), (.ntfy, 4096)])
  func alertsBeyondTheMessageSizeLimitWaitForTheNextMessage(_ format: AlertReceiver.Format, limit: Int) throws {
    for length in [10, 5000] {
      let made = try message(Array(repeating: String(repeating: "<日", count: length), count: 100), format)
      let sent = try text(of: made)
      #expect(sent.utf8.count <= limit)
      #expect((1..<100).contains(made.notices.count) && sent.ranges(of: "CRITICAL").count == made.notices.count)
    }
  }

  @Test(arguments: [
    ("120", 120), ("Mon, 12 Jan 1970 13:50:00 GMT", 200), ("Thu, 01 Jan 1970 00:00:00 GMT", 0), ("nan", 60), ("-1", 60),
    ("", 60), ("inf", 1_000_000_000),
  ])
  func aRetryAfterHeaderIsParsedAsSecondsOrADate(_ header: String, seconds: Int) {
    let error = DeliveryError(status: 429, retryAfter: header, now: Timestamp(seconds: 1_000_000))
    #expect(error.retryAfter == .seconds(seconds))
  }

  @Test(arguments: [
    "https://h.example/SECRET", "HTTP://h.example:81?SECRET", "https://u:SECRET@h.example/a", "https://SECRET.example/",
    "http://[fd00::1]:81/SECRET",
  ])
  func anAlertURLsDescriptionHidesItsSecret(_ text: String) throws {
    let url = try AlertURL(text)
    #expect(url.description.hasPrefix("http") && !url.description.contains("SECRET"))
  }

  @Test(arguments: [
    "", "SECRET", "ftp://h/SECRET", "http:///SECRET", "http://h:65536/SECRET", "http://h:99999999999999999999/SECRET",
    "http://h/SECRET x", "http://h/SECRET\r\n", "http://h:SECRET/",
  ])
  func aBadAlertURLIsRefusedWithoutBeingQuoted(_ text: String) {
    let error = #expect(throws: WarrenError.self) { try AlertURL(text) }
    #expect(error?.message.contains("SECRET") == false)
  }
}
