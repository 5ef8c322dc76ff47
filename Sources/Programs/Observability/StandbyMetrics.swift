/// The ages of standbys in Prometheus's text format.
enum StandbyMetrics {
  /// - Parameter ages: the age of each volume's standby copy, or nil if it has none. Nil is exported as infinity, so
  ///   that one alert rule covers both stale and missing copies.
  static func render(_ ages: [String: Duration?], as name: String = "warren_standby_age_seconds") -> String {
    let series = ages.sorted { $0.key < $1.key }.prefix(PrometheusRegistry.seriesLimit).map { volume, age in
      ([("volume", volume)], age.map { $0 / .seconds(1) } ?? Double.infinity)
    }
    return PrometheusText.gauge(name, series)
  }
}
