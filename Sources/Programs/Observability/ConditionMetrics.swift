import ClusterModel

/// Renders the cluster's conditions (its current problems) in Prometheus's text format. `PrometheusRegistry` is not
/// used, because it never removes a series and a resolved condition must disappear.
enum ConditionMetrics {
  static func render(_ conditions: [Condition]) -> String {
    let counts = Condition.Severity.allCases.map { severity in
      ([("severity", "\(severity)")], Double(conditions.count { $0.severity == severity }))
    }
    let series = conditions.prefix(PrometheusRegistry.seriesLimit).map { condition in
      let labels = [
        ("id", condition.id), ("kind", condition.kind), ("severity", "\(condition.severity)"),
        ("subject", condition.subject.name), ("silenced", "\(condition.isSilenced)"),
      ]
      return (labels, 1.0)
    }
    return PrometheusText.gauge("warren_conditions", counts) + PrometheusText.gauge("warren_condition", series)
  }
}
