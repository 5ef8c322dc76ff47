import ClusterModel

/// The expiry of the ingress's certificates in Prometheus's text format. A removed certificate's series disappears.
enum CertificateMetrics {
  static func render(_ expiries: [String: Timestamp]) -> String {
    let series = expiries.sorted(on: \.key).map { name, expiry in
      ([("name", name)], Double(expiry.seconds))
    }
    return PrometheusText.gauge("warren_ingress_certificate_expiry_timestamp_seconds", series)
  }
}
