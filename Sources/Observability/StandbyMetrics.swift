/// The ages of standbys in Prometheus's text format.
enum StandbyMetrics {
  /// - Parameter ages: by volume. One without a copy is infinitely old, so one alerting rule covers both.
  static func render(_ ages: [String: Duration?]) -> String {
    if ages.isEmpty { return "" }
    var text = "# TYPE warren_standby_age_seconds gauge\n"
    for (volume, age) in ages.sorted(by: { $0.key < $1.key }).prefix(PrometheusRegistry.seriesLimit) {
      let labels = PrometheusText.labels([("volume", volume)])
      text += PrometheusText.line("warren_standby_age_seconds", labels, age.map { $0 / .seconds(1) } ?? .infinity)
    }
    return text
  }
}
