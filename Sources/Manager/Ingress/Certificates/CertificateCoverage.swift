package import ClusterModel

/// Maps host names to the certificates that cover them.
package struct CertificateCoverage {
  private var issued: [String: [IngressCertificate]] = [:]
  private var declared: [String: [IngressCertificate]] = [:]

  init(_ certificates: some Sequence<IngressCertificate>) {
    for certificate in certificates {
      for name in certificate.issued?.names ?? [] { issued[name, default: []].append(certificate) }
      for name in certificate.names { declared[name, default: []].append(certificate) }
    }
  }

  /// Returns the best issued certificate for this host. Warren sends this certificate to the proxies.
  func preferred(for host: String) -> IngressCertificate? { Self.best(in: issued, for: host) }

  /// Returns the certificate that the proxies present. If several certificates match, Traefik 3.7 picks the one whose
  /// names sort last.
  package func served(for host: String) -> IngressCertificate? {
    let key = { (certificate: IngressCertificate) in certificate.issued?.names.sorted().joined(separator: ",") ?? "" }
    return Self.patterns(of: host).flatMap { issued[$0] ?? [] }.filter(isServed).max { key($0) < key($1) }
  }

  /// Returns a warning if an imported certificate is served for this host although the preferred one expires later.
  func overlap(at host: String) -> String? {
    guard let served = served(for: host), let preferred = preferred(for: host), served.source == .imported,
      served.issued?.notAfter ?? .epoch < preferred.issued?.notAfter ?? .epoch
    else { return nil }
    return "certificate \(served.name) also has \(host), and is served for it although it expires sooner; "
      + "replace or delete that one"
  }

  /// Returns the certificate that should cover the host from now on: the served certificate if its renewal will still
  /// cover the host, or else the best certificate whose requested names cover the host.
  func responsible(for host: String) -> IngressCertificate? {
    if let served = served(for: host), Self.patterns(of: host).contains(where: served.names.contains) { return served }
    return Self.best(in: declared, for: host)
  }

  /// Whether the certificate is sent to the proxies, which requires it to be the best for at least one of its names.
  /// Other certificates are withheld, because Traefik would choose them on an exact name match even after they expire.
  func isServed(_ certificate: IngressCertificate) -> Bool {
    certificate.issued?.names.contains { preferred(for: $0)?.id == certificate.id } ?? false
  }

  /// Returns the host and the wildcard that covers it. A wildcard stands for exactly one label (RFC 9525, 6.3).
  static func patterns(of host: String) -> [String] { [host, "*" + host.drop { $0 != "." }] }

  /// Prefers a user's certificate to an automatic one, then an exact name to a wildcard, then the latest expiry.
  private static func best(in index: [String: [IngressCertificate]], for host: String) -> IngressCertificate? {
    func rank(_ certificate: IngressCertificate) -> (Int, Timestamp, String) {
      let weight = (certificate.source == .automatic ? 0 : 2) + (certificate.names.contains(host) ? 1 : 0)
      return (weight, certificate.issued?.notAfter ?? .epoch, certificate.name)
    }
    return patterns(of: host).flatMap { index[$0] ?? [] }.max { rank($0) < rank($1) }
  }
}
