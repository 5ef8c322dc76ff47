import ClusterModel

/// The expiry of the ingress's certificates in Prometheus's text format. A series ends with its certificate.
enum CertificateMetrics {
  static func render(_ expiries: [String: Timestamp]) -> String {
    if expiries.isEmpty { return "" }
    let metric = "warren_ingress_certificate_expiry_timestamp_seconds"
    return expiries.sorted { $0.key < $1.key }.reduce(into: "# TYPE \(metric) gauge\n") { text, entry in
      let seconds = Double(entry.value.nanosecondsSinceEpoch / 1_000_000_000)
      text += PrometheusText.line(metric, PrometheusText.labels([("name", entry.key)]), seconds)
    }
  }
}
