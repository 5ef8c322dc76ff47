import ClusterModel

/// The conditions in Prometheus's text format. A series ends with its condition, which one in the registry cannot.
enum ConditionMetrics {
  static func render(_ conditions: [Condition]) -> String {
    var text = "# TYPE warren_conditions gauge\n"
    for severity in Condition.Severity.allCases {
      let count = conditions.count { $0.severity == severity }
      let labels = PrometheusText.labels([("severity", "\(severity)")])
      text += PrometheusText.line("warren_conditions", labels, Double(count))
    }
    if !conditions.isEmpty { text += "# TYPE warren_condition gauge\n" }
    for condition in conditions.prefix(PrometheusRegistry.seriesLimit) {
      let labels = [
        ("id", condition.id), ("kind", condition.kind), ("severity", "\(condition.severity)"),
        ("subject", condition.subject.name), ("silenced", "\(condition.isSilenced)"),
      ]
      text += PrometheusText.line("warren_condition", PrometheusText.labels(labels), 1)
    }
    return text
  }
}
