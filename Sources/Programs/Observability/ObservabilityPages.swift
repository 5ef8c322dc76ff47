package import ClusterModel
import HTTPTypes

/// Builds the responses for the metrics and health endpoints. It does not depend on the HTTP server.
package struct ObservabilityPages: Sendable {
  struct Answer: Sendable, Equatable {
    var status: HTTPResponse.Status
    var contentType = "text/plain; charset=utf-8"
    var body: String
  }

  let registry: PrometheusRegistry
  let checks: [SelfCheck]
  /// How long one check may take.
  var patience: Duration
  /// Returns the tasks' resource usage. Called only when `/metrics` is scraped.
  package var usage: @Sendable () async -> [ResourceUsage] = { [] }
  /// Returns the cluster's conditions. Nil on a worker.
  package var conditions: (@Sendable () -> [Condition])?
  /// Returns each volume's standby. The result is empty unless this node is the leader.
  package var standbys: @Sendable () -> [String: StandbyFigures] = { [:] }
  package var certificateExpiries: (@Sendable () -> [String: Timestamp])?

  package init(registry: PrometheusRegistry, checks: [SelfCheck], patience: Duration = .seconds(2)) {
    self.registry = registry
    self.checks = checks
    self.patience = patience
  }

  func answer(method: HTTPRequest.Method, uri: String) async -> Answer {
    guard method == .get || method == .head else {
      return Answer(status: .methodNotAllowed, body: "Only GET and HEAD are answered here.\n")
    }
    switch uri.prefix(while: { $0 != "?" }) {
    case "/metrics":
      let tasks = TaskMetrics.render(await usage())
      var body = PrometheusText.render(registry.families) + ProcessMetrics.render() + tasks
      if let certificateExpiries { body += CertificateMetrics.render(certificateExpiries()) }
      if let conditions { body += ConditionMetrics.render(conditions()) }
      body += StandbyMetrics.render(standbys())
      return Answer(status: .ok, contentType: PrometheusText.contentType, body: body)
    case "/live": return Answer(status: .ok, body: "ok\n")
    case "/ready": return await ready()
    case "/health": return await health()
    default: return Answer(status: .notFound, body: "There is /metrics, /health, /ready and /live.\n")
    }
  }

  /// Answers whether this node can take work. The body lists only the failed checks.
  private func ready() async -> Answer {
    let reasons = await results().compactMap { result in result.reason.map { "\(result.name): \($0)\n" } }
    return reasons.isEmpty
      ? Answer(status: .ok, body: "ok\n") : Answer(status: .serviceUnavailable, body: reasons.joined())
  }

  /// Answers with the result of every check.
  private func health() async -> Answer {
    let results = await results()
    let healthy = results.allSatisfy { $0.reason == nil }
    return Answer(
      status: healthy ? .ok : .serviceUnavailable, body: results.map { "\($0.name): \($0.reason ?? "ok")\n" }.joined())
  }

  /// Runs all checks concurrently, and returns the results in the order of `checks`.
  private func results() async -> [(name: String, reason: String?)] {
    await withTaskGroup(of: (Int, String?).self) { group in
      for (index, check) in checks.enumerated() {
        group.addTask {
          // Await outside the tuple to avoid a compiler bug: https://github.com/swiftlang/swift/pull/91911
          let reason = await check.reason(patience: patience)
          return (index, reason)
        }
      }
      var reasons: [Int: String] = [:]
      for await (index, reason) in group { reasons[index] = reason }
      return checks.enumerated().map { ($0.element.name, reasons[$0.offset]) }
    }
  }
}
