package import CoreMetrics
import Synchronization

/// The swift-metrics backend that collects metrics for Prometheus. Naming follows
/// https://prometheus.io/docs/practices/naming/: counters end in `_total`, timers are histograms in seconds.
package final class PrometheusRegistry: MetricsFactory, Sendable {
  struct Family: Sendable {
    let kind: MetricSeries.Kind
    /// The series, keyed by their rendered labels.
    var series: [String: MetricSeries] = [:]
  }

  /// The maximum number of series per metric, to bound memory. Any further label sets share one unlabelled series.
  static let seriesLimit = 1000
  private static let secondBounds = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]
  private static let countBounds = [1.0, 10, 100, 1_000, 10_000, 100_000]

  private let state = Mutex<[String: Family]>([:])

  package init() {}

  var families: [String: Family] { state.withLock { $0 } }

  package func makeCounter(label: String, dimensions: [(String, String)]) -> any CounterHandler {
    series(label, suffix: "_total", dimensions) { MetricSeries(kind: .counter) }
  }
  package func makeMeter(label: String, dimensions: [(String, String)]) -> any MeterHandler {
    series(label, dimensions) { MetricSeries(kind: .gauge) }
  }
  package func makeRecorder(label: String, dimensions: [(String, String)], aggregate: Bool) -> any RecorderHandler {
    series(label, dimensions) {
      aggregate ? MetricSeries(kind: .histogram, bounds: Self.countBounds) : MetricSeries(kind: .gauge)
    }
  }
  package func makeTimer(label: String, dimensions: [(String, String)]) -> any TimerHandler {
    series(label, suffix: "_seconds", dimensions) {
      MetricSeries(kind: .histogram, bounds: Self.secondBounds, scale: 1e-9)
    }
  }

  // Series are never destroyed, because a series that disappeared and came back would look like a counter reset.
  package func destroyCounter(_ handler: any CounterHandler) {}
  package func destroyMeter(_ handler: any MeterHandler) {}
  package func destroyRecorder(_ handler: any RecorderHandler) {}
  package func destroyTimer(_ handler: any TimerHandler) {}

  private func series(_ label: String, suffix: String = "", _ dimensions: [(String, String)], make: () -> MetricSeries)
    -> MetricSeries
  {
    let clean = PrometheusText.name(label)
    let name = clean.hasSuffix(suffix) ? clean : clean + suffix
    let labels = PrometheusText.labels(dimensions)
    return state.withLock { families in
      let made = make()
      var family = families[name] ?? Family(kind: made.kind)
      // Prometheus allows one type per name. If the types differ, return a series that is never exported.
      guard family.kind == made.kind else { return made }
      let key = family.series[labels] != nil || family.series.count < Self.seriesLimit ? labels : ""
      if let known = family.series[key] { return known }
      family.series[key] = made
      families[name] = family
      return made
    }
  }
}
