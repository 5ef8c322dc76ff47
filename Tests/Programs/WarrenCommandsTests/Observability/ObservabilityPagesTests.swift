import ClusterModel
import HTTPTypes
import Testing

@testable import Observability

@Suite struct ObservabilityPagesTests {
  private func pages(_ checks: [SelfCheck], patience: Duration = .seconds(5)) -> ObservabilityPages {
    ObservabilityPages(registry: PrometheusRegistry(), checks: checks, patience: patience)
  }
  private let good = SelfCheck("store") {}
  private let bad = SelfCheck("containerd") { throw WarrenError(.unavailable, "containerd does not answer") }
  private let stuck = SelfCheck("agent") { try await Task.sleep(for: .seconds(3600)) }

  @Test func theReadyAndHealthPagesAnswerOKWhenAllChecksPass() async {
    let pages = pages([good])
    #expect(await pages.answer(method: .get, uri: "/ready") == .init(status: .ok, body: "ok\n"))
    #expect(await pages.answer(method: .get, uri: "/health") == .init(status: .ok, body: "store: ok\n"))
  }

  @Test func theReadyPageFailsAndListsTheFailedChecks() async {
    let pages = pages([good, bad, stuck], patience: .seconds(1))
    let ready = await pages.answer(method: .get, uri: "/ready?verbose")
    #expect(ready.status == .serviceUnavailable)
    #expect(ready.body == "containerd: containerd does not answer\nagent: no answer within 1.0 seconds\n")
    let health = await pages.answer(method: .get, uri: "/health")
    #expect(health.status == .serviceUnavailable)
    #expect(health.body.hasPrefix("store: ok\ncontainerd: "))
    #expect(await pages.answer(method: .get, uri: "/live") == .init(status: .ok, body: "ok\n"))
  }

  @Test func theMetricsPageIncludesTheProcessMetrics() async {
    let answer = await pages([]).answer(method: .get, uri: "/metrics")
    #expect(answer.contentType == "text/plain; version=0.0.4; charset=utf-8")
    for name in [
      "process_resident_memory_bytes", "process_cpu_seconds_total", "process_open_fds", "process_max_fds",
      "process_start_time_seconds",
    ] {
      #expect(answer.body.contains("\n\(name) ") || answer.body.hasPrefix("\(name) "))
    }
  }

  @Test func theMetricsServerRefusesPostsAndUnknownPaths() async {
    #expect(await pages([]).answer(method: .post, uri: "/ready").status == .methodNotAllowed)
    #expect(await pages([]).answer(method: .get, uri: "/").status == .notFound)
    #expect(await pages([]).answer(method: .get, uri: "/metricsx").status == .notFound)
  }
}
