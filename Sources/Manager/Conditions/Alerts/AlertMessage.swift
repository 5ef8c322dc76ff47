import ClusterModel
import FoundationEssentials
import ManagerCore
import WarrenAPI

/// The headers and body of an alert request, in the format that the receiver expects. Performs no I/O.
package struct AlertMessage: Sendable {
  package private(set) var headers: [String: String] = [:]
  /// The request's body, or nil for a GET request.
  package private(set) var body: [UInt8]?
  /// The notices in this request: the longest prefix of the due notices that fits the size limit.
  private(set) var notices: [AlertNotice] = []

  /// - Parameter dashboard: set if the dashboard is on. Each notice then links to its dashboard page.
  init(_ due: [AlertNotice], for receiver: AlertReceiver, cluster: String, dashboard: DashboardLinks? = nil) throws {
    let format = receiver.format
    let firstLink = due.first.flatMap { dashboard?.page(of: $0.condition) }
    // Discord does not make links clickable inside a code block, so the link goes after the block. Angle brackets
    // suppress the link's preview.
    let footer = format == .discord ? firstLink.map { "\n<\($0)>" } ?? "" : ""
    let room = format.mostBytes - footer.utf8.count
    let login =
      dashboard?.replacedManager.map {
        "\nA login made at \($0) does not work there; for a new one: warren access invite"
      }
    var text = ""
    for notice in due {
      let link = dashboard.map { "\nDashboard: \($0.page(of: notice.condition))\(login ?? "")" } ?? ""
      let part = format.escaping("[\(receiver.name)] \(notice.text)\(link)").clipped(toBytes: room)
      let longer = text.isEmpty ? part : "\(text)\n\n\(part)"
      if longer.utf8.count > room { break }
      text = longer
      notices.append(notice)
    }
    switch format {
    case .heartbeat: break
    case .json:
      let entries = notices.map { Entry($0, url: dashboard?.page(of: $0.condition)) }
      try setJSON(Webhook(cluster: cluster, alert: receiver.name, text: text, conditions: entries))
    case .slack: try setJSON(Slack(text: text))
    // In a code block neither Markdown nor links are interpreted.
    case .discord: try setJSON(Discord(content: "```\n\(text)\n```\(footer)"), keys: .convertToSnakeCase)
    case .ntfy:
      let isUrgent = notices.contains { $0.endedAt == nil && $0.condition.severity == .critical }
      headers["Content-Type"] = "text/plain; charset=utf-8"
      headers["Title"] = "Warren"
      headers["Click"] = firstLink
      headers["Priority"] = isUrgent ? "high" : "default"
      body = Array(text.utf8)
    case .email:
      let more = notices.count > 1 ? " (and \(notices.count - 1) more)" : ""
      headers["Subject"] = text.prefix { !$0.isNewline }.prefix(150) + more
      body = Array(text.utf8)
    }
  }

  private mutating func setJSON(
    _ value: some Encodable, keys: JSONEncoder.KeyEncodingStrategy = .useDefaultKeys
  ) throws {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    encoder.keyEncodingStrategy = keys
    headers["Content-Type"] = "application/json"
    body = Array(try encoder.encode(value))
  }

  private struct Slack: Encodable {
    let text: String
    let mrkdwn = false
  }

  private struct Discord: Encodable {
    let content: String
    let allowedMentions: [String: [String]] = ["parse": []]
  }

  private struct Webhook: Encodable {
    let cluster: String
    let alert: String
    let text: String
    let conditions: [Entry]
  }

  private struct Entry: Encodable {
    let id: String
    let state: String
    let kind: String
    let severity: String
    let subject: [String: String]
    let since: String
    let endedAt: String?
    let summary: String
    let reason: String?
    let withdrawn: Bool?
    let nextStep: String
    let nodes: [String]
    let services: [String]
    let stacks: [String]
    let url: String?

    init(_ notice: AlertNotice, url: String?) {
      let condition = notice.condition
      id = condition.id
      state = notice.endedAt == nil ? "firing" : "resolved"
      kind = condition.kind
      severity = "\(condition.severity)"
      subject = ["kind": condition.subject.kind, "name": condition.subject.name]
      since = condition.since.inWholeSeconds
      endedAt = notice.endedAt?.inWholeSeconds
      summary = condition.summary
      reason = condition.detail.isEmpty ? nil : condition.detail
      withdrawn = notice.isWithdrawn ? true : nil
      nextStep = condition.nextStep
      nodes = condition.nodes.map(\.rawValue)
      services = condition.services
      stacks = condition.stacks
      self.url = url
    }
  }
}

extension AlertReceiver.Format {
  /// The size limit of the text. Discord takes 2,000 characters with the code fence, Slack 4,000, and ntfy 4,096 bytes.
  fileprivate var mostBytes: Int {
    switch self {
    case .discord: 1990
    case .slack, .ntfy: 4000
    case .json, .heartbeat, .email: 16_000
    }
  }

  fileprivate func escaping(_ text: String) -> String {
    let replacements: [Unicode.Scalar: String] =
      switch self {
      case .slack: ["&": "&amp;", "<": "&lt;", ">": "&gt;"]
      case .discord: ["`": "'"]
      case .json, .ntfy, .heartbeat, .email: [:]
      }
    return text.unicodeScalars.map { replacements[$0] ?? String($0) }.joined()
  }
}

extension AlertNotice {
  fileprivate var text: String {
    let summary = SafeText.singleLine(condition.summary)
    if let endedAt {
      return
        "\(isWithdrawn ? "WITHDRAWN" : "RESOLVED") after \(DurationText.format(endedAt - condition.since)): \(summary)"
    }
    if condition.isNews { return "NEW: \(summary)\nNext: \(SafeText.singleLine(condition.nextStep))" }
    var lines = [
      "\(condition.severity == .critical ? "CRITICAL" : "WARNING"): \(summary)",
      "Since: \(condition.since.inWholeSeconds)",
      "Next: \(SafeText.singleLine(condition.nextStep))",
    ]
    if !condition.detail.isEmpty { lines.insert("Reason: \(SafeText.singleLine(condition.detail))", at: 1) }
    if flapHold > .zero {
      lines.append(
        "This problem recurs, so it counts as resolved only after \(DurationText.format(flapHold)) without it.")
    }
    return lines.joined(separator: "\n")
  }
}
