import ClusterModel
import Crypto
import Foundation
import SwiftASN1
import X509

/// A certificate and its key, self-signed unless it has an issuer.
struct TestCertificate {
  private let privateKey = Certificate.PrivateKey(P256.Signing.PrivateKey())
  private let subject: DistinguishedName
  let pem: String
  let key: String

  init(_ names: [String], from start: Timestamp = .epoch, days: Double = 90, issuer: TestCertificate? = nil) throws {
    subject = try DistinguishedName { CommonName(UUID().uuidString) }
    let date = Date(timeIntervalSince1970: Double(start.nanosecondsSinceEpoch / 1_000_000_000))
    let alternatives = try Certificate.Extension(SubjectAlternativeNames(names.map { .dnsName($0) }), critical: false)
    let signer = if let issuer { issuer.privateKey } else { privateKey }
    let signerName = if let issuer { issuer.subject } else { subject }
    pem =
      try Certificate(
        version: .v3, serialNumber: .init(), publicKey: privateKey.publicKey, notValidBefore: date,
        notValidAfter: date + days * 86_400, issuer: signerName, subject: subject,
        extensions: Certificate.Extensions(names.isEmpty ? [] : [alternatives]), issuerPrivateKey: signer
      ).serializeAsPEM().pemString + "\n"
    key = try privateKey.serializeAsPEM().pemString + "\n"
  }
}
