package import ClusterModel

/// Which certificate belongs to which host name.
package struct CertificateCoverage {
  private var issued: [String: [IngressCertificate]] = [:]
  private var declared: [String: [IngressCertificate]] = [:]

  init(_ certificates: some Sequence<IngressCertificate>) {
    for certificate in certificates {
      for name in certificate.issued?.names ?? [] { issued[name, default: []].append(certificate) }
      for name in certificate.names { declared[name, default: []].append(certificate) }
    }
  }

  /// The one that the proxies get for this name.
  func preferred(for host: String) -> IngressCertificate? { Self.best(in: issued, for: host) }

  /// The one that they present. Of several, Traefik 3.7 takes the one whose sorted list of names comes last.
  package func served(for host: String) -> IngressCertificate? {
    let key = { (certificate: IngressCertificate) in certificate.issued?.names.sorted().joined(separator: ",") ?? "" }
    return Self.patterns(of: host).flatMap { issued[$0] ?? [] }.filter(isServed).max { key($0) < key($1) }
  }

  /// Says so when a certificate that is kept for other names, and expires sooner, is presented for this one too.
  func overlap(at host: String) -> String? {
    guard let served = served(for: host), let preferred = preferred(for: host), served.source == .imported,
      served.issued?.notAfter ?? .epoch < preferred.issued?.notAfter ?? .epoch
    else { return nil }
    return "certificate \(served.name) also has \(host), and is served for it although it expires sooner; "
      + "replace or delete that one"
  }

  /// The one that is served, if it keeps the name at its next order. Otherwise the one that is to be.
  func responsible(for host: String) -> IngressCertificate? {
    if let served = served(for: host), Self.patterns(of: host).contains(where: served.names.contains) { return served }
    return Self.best(in: declared, for: host)
  }

  /// False if others replace it for all of its names. Traefik would prefer its exact name even after it has expired.
  func isServed(_ certificate: IngressCertificate) -> Bool {
    certificate.issued?.names.contains { preferred(for: $0)?.id == certificate.id } ?? false
  }

  /// A wildcard stands for exactly one label (RFC 9525, 6.3).
  static func patterns(of host: String) -> [String] { [host, "*" + host.drop { $0 != "." }] }

  /// The user's before an automatic one, then an exact name before a wildcard, then the last to expire.
  private static func best(in index: [String: [IngressCertificate]], for host: String) -> IngressCertificate? {
    func rank(_ certificate: IngressCertificate) -> (Int, Timestamp, String) {
      let weight = (certificate.source == .automatic ? 0 : 2) + (certificate.names.contains(host) ? 1 : 0)
      return (weight, certificate.issued?.notAfter ?? .epoch, certificate.name)
    }
    return patterns(of: host).flatMap { index[$0] ?? [] }.max { rank($0) < rank($1) }
  }
}
