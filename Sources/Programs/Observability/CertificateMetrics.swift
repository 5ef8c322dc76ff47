import ClusterModel

/// Renders the expiry times of ingress certificates in Prometheus's text format. Removed certificates have no series.
enum CertificateMetrics {
  static func render(_ expiries: [String: Timestamp]) -> String {
    let series = expiries.sorted(on: \.key).map { name, expiry in
      ([("name", name)], Double(expiry.seconds))
    }
    return PrometheusText.gauge("warren_ingress_certificate_expiry_timestamp_seconds", series)
  }
}
