import ClusterModel

/// The state of standbys in Prometheus's text format.
enum StandbyMetrics {
  /// A missing age is exported as infinity, so that one alert rule covers both stale and missing copies.
  static func render(_ standbys: [String: StandbyFigures]) -> String {
    let all = standbys.sorted { $0.key < $1.key }.prefix(PrometheusRegistry.seriesLimit)
    let servers = all.filter { $0.value.isInSync != nil }
    func seconds(_ age: Duration?) -> Double { age.map { $0 / .seconds(1) } ?? .infinity }
    let ages = all.map { ([("volume", $0.key)], seconds($0.value.replica?.age)) }
    let lags = servers.map { ([("volume", $0.key)], seconds($0.value.replica?.walAge)) }
    let states = servers.map { ([("volume", $0.key)], $0.value.isInSync == true ? 1.0 : 0.0) }
    return PrometheusText.gauge("warren_standby_age_seconds", ages)
      + PrometheusText.gauge("warren_standby_wal_lag_seconds", lags)
      + PrometheusText.gauge("warren_standby_in_sync", states)
  }
}
