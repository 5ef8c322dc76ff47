import ClusterModel
import ClusterSecurity
import ClusterStore
import FoundationEssentials
import ManagerCore
import SwiftASN1
import X509

/// A private key and its certificate chain, checked against each other and put in the order that TLS needs.
struct CertificateBundle {
  private struct Entry {
    /// The original bytes, which are served unchanged because re-encoding could invalidate the signature.
    let document: PEMDocument
    let certificate: Certificate
  }

  private static let mostFileBytes = 64 << 10
  private static let mostChainBytes = 16 << 10
  private static let badChain = "the certificate is not valid"
  private static let badKey = "the private key is not valid"

  private let key: String
  private var issued = IssuedCertificate()
  private(set) var warnings: [String] = []

  /// The chain and the key may come from the same file.
  /// - Throws: `invalidArgument`, whose message never quotes the key.
  init(chain chainFile: [UInt8], key keyFile: [UInt8]) throws {
    var rest = try Self.certificates(in: chainFile)
    let document = try Self.key(in: keyFile)
    guard document.derBytes.count <= 5000, let privateKey = try? Certificate.PrivateKey(pemDocument: document) else {
      throw WarrenError.invalid(
        Self.badKey, "it is damaged or of an unsupported type", "use RSA with 2048 to 8192 bits, P-256 or P-384")
    }
    key = document.pemString + "\n"
    let matching = rest.filter { $0.certificate.publicKey == privateKey.publicKey }
    var next = matching.max { $0.certificate.expiresAt < $1.certificate.expiresAt }
    guard let leaf = next?.certificate else {
      throw WarrenError.invalid(
        Self.badKey, "it does not match the certificate", "give the key with which the certificate was requested")
    }
    var length = 0
    while let entry = next {
      issued.chain += entry.document.pemString + "\n"
      length += 1
      rest.removeAll { $0.certificate == entry.certificate }
      next = rest.first { $0.certificate.subject == entry.certificate.issuer }
    }
    if issued.chain.utf8.count > Self.mostChainBytes {
      throw WarrenError.invalid(Self.badChain, "its chain is larger than 16 KiB", "leave out the root certificate")
    }
    if !rest.isEmpty { warnings.append("certificates that are not part of the chain were left out: \(rest.count)") }
    if length == 1, !leaf.isSelfSigned {
      warnings.append("the file has no intermediate certificate; clients may need the full chain")
    }
    try describe(leaf)
  }

  func sealed(by sealer: SecretSealer, in view: StoreView, now: Timestamp) throws -> IssuedCertificate {
    var result = issued
    result.sealedKey = try sealer.keys().shared(in: view).seal(Array(key.utf8), for: .certificateKey)
    result.storedAt = now
    return result
  }

  private mutating func describe(_ leaf: Certificate) throws(WarrenError) {
    for case .dnsName(let text) in (try? leaf.extensions.subjectAlternativeNames) ?? SubjectAlternativeNames() {
      if let name = try? HostName.normalized(text), !issued.names.contains(name) { issued.names.append(name) }
    }
    // The first name identifies the certificate, so put names with a dot before names such as `localhost`.
    issued.names = issued.names.filter { $0.contains(".") } + issued.names.filter { !$0.contains(".") }
    if issued.names.isEmpty {
      throw .invalid(
        Self.badChain, "it has no host name among its subject alternative names",
        "issue it with subjectAltName=DNS:NAME, because clients ignore the common name")
    }
    if let usages = try? leaf.extensions.extendedKeyUsage, !usages.contains(.serverAuth), !usages.contains(.any) {
      throw .invalid(Self.badChain, "it is not for TLS servers", "issue it with extendedKeyUsage=serverAuth")
    }
    issued.notAfter = leaf.expiresAt
    issued.notBefore = max(.epoch, leaf.expiresAt + leaf.validity * -1)
    issued.issuer = "\(leaf.issuer)".clipped(toBytes: 200)
    issued.serial = leaf.serialText
  }

  private static func certificates(in file: [UInt8]) throws -> [Entry] {
    let documents = try documents(in: file, what: badChain).filter { $0.discriminator == "CERTIFICATE" }
    if documents.isEmpty {
      throw WarrenError.invalid(
        badChain, "the file has no PEM certificate", "give the file with BEGIN CERTIFICATE; convert DER with openssl")
    }
    return try zip(1..., documents).map { number, document in
      guard let certificate = try? Certificate(pemDocument: document) else {
        throw WarrenError.invalid(
          badChain, "certificate \(number) of the file is damaged or has an unsupported key",
          "check it with 'openssl x509 -text'; RSA needs 2048 bits")
      }
      return Entry(document: document, certificate: certificate)
    }
  }

  private static func key(in file: [UInt8]) throws(WarrenError) -> PEMDocument {
    let text = String(decoding: file.prefix(mostFileBytes), as: UTF8.self)
    if text.contains("BEGIN ENCRYPTED") || text.contains("4,ENCRYPTED") {
      throw .invalid(badKey, "it is encrypted", "pipe 'openssl pkey -in FILE' into this command, with --key -")
    }
    let keys = try documents(in: file, what: badKey).filter { $0.discriminator.hasSuffix("PRIVATE KEY") }
    guard keys.count == 1 else {
      throw .invalid(badKey, "the file has \(keys.count) PEM private keys", "give --key a file with exactly one")
    }
    return keys[0]
  }

  /// Parses the lax PEM of RFC 7468, section 3. `PEMDocument` refuses unusual line lengths and trailing spaces.
  static func documents(in file: [UInt8], what: String) throws(WarrenError) -> [PEMDocument] {
    if file.count > mostFileBytes {
      throw .invalid(what, "the file is larger than 64 KiB", "leave out the certificates that are not needed")
    }
    if file.contains("BEGIN".utf8.flatMap { [$0, 0] }) {
      throw .invalid(what, "the file is UTF-16", "save it as UTF-8")
    }
    var documents: [PEMDocument] = []
    let text = String(decoding: file, as: UTF8.self)
    for block in text.split(separator: "-----BEGIN ", omittingEmptySubsequences: false).dropFirst() {
      let parts = block.split(separator: "-----", maxSplits: 3, omittingEmptySubsequences: false)
      // Skip an encrypted key, whose block has headers.
      if parts.count > 1, parts[1].contains("Proc-Type:") { continue }
      guard parts.count == 4, parts[2] == "END \(parts[0])",
        let bytes = Data(base64Encoded: String(parts[1].filter { !$0.isWhitespace }))
      else { throw .invalid(what, "a PEM block of the file is damaged or incomplete", "copy the file again") }
      documents.append(PEMDocument(type: String(parts[0]), derBytes: Array(bytes)))
    }
    return documents
  }
}
