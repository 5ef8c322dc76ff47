package import X509

extension Certificate {
  /// The identity that the certificate claims. Anyone can forge it, so do not trust it until the chain is validated.
  package var claimedIdentity: NodeIdentity? {
    guard let names = try? extensions.subjectAlternativeNames else { return nil }
    let uris = names.compactMap { name -> String? in
      guard case .uniformResourceIdentifier(let uri) = name else { return nil }
      return uri
    }
    return uris.count == 1 ? uris.first.flatMap { NodeIdentity(uri: $0) } : nil
  }
}
