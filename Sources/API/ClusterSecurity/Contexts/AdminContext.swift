package import ClusterModel
import Crypto
import FoundationEssentials
import SwiftASN1
import X509

/// Everything a user needs to reach a cluster remotely, in one file: the managers' addresses, the trusted roots, and a
/// certificate with its key.
///
/// The file is JSON with embedded PEM. Anyone who holds the file has the context's role until it expires or is revoked.
package struct AdminContext: Sendable, CustomStringConvertible {
  package static let defaultValidity = Duration.seconds(90 * 86_400)
  package static let longestValidity = Duration.seconds(10 * 365 * 86_400)

  /// The managers' API addresses, as `HOST:PORT`.
  package let addresses: [String]
  package let credentials: NodeCredentials

  package var cluster: ClusterID { credentials.identity.cluster }
  /// The name that the context was exported under. The certificate contains it, so managers can log who is calling.
  package var name: String { credentials.identity.node.rawValue }
  package var serial: String { credentials.certificate.serialText }
  package var expiresAt: Timestamp { credentials.certificate.expiresAt }

  /// Whether the context expires within two weeks, or within a quarter of its lifetime if that is shorter.
  package func expiresSoon(now: Timestamp) -> Bool {
    expiresAt - now < min(.seconds(14 * 86_400), credentials.certificate.validity / 4)
  }

  /// The revocation entry for this context's certificate. Pass it to `Cluster.revoking` to revoke the context.
  package var revocation: RevokedCertificate {
    RevokedCertificate(serial: serial, subject: "\(credentials.identity)", expiresAt: expiresAt)
  }

  package var description: String { "context \(name) of cluster \(cluster), certificate \(serial)" }

  /// - Throws: `invalidArgument` when there are no addresses.
  package init(addresses: [String], credentials: NodeCredentials) throws(WarrenError) {
    guard !addresses.isEmpty, addresses.allSatisfy({ !$0.isEmpty && $0.utf8.count <= 300 }) else {
      throw WarrenError(
        .invalidArgument, "a context needs the address of a manager; it has none; export it again on a manager")
    }
    self.addresses = addresses
    self.credentials = credentials
  }
}

extension AdminContext {
  private struct File: Codable {
    /// The format version, which is 1.
    var warrenContext: Int
    var name: String
    var cluster: String
    var addresses: [String]
    var roots: [String]
    var links: [String]?
    var certificate: [String]
    var key: String
  }

  /// The context as JSON. It includes the unencrypted key, so write it with mode 0600 (`PrivateFile`).
  package func file() throws -> [UInt8] {
    let links = try credentials.trust.links.pem()
    return try PrivateFile.json(
      File(
        warrenContext: 1, name: name, cluster: cluster.rawValue, addresses: addresses,
        roots: try credentials.trust.roots.pem(), links: links.isEmpty ? nil : links,
        certificate: try credentials.chain.pem(), key: credentials.key.pemRepresentation))
  }

  /// Reads an exported context, and verifies its certificate against the roots in the same file.
  /// - Throws: `invalidArgument` if the file is not a context, `unauthenticated` if it has expired. No error quotes the
  ///   file.
  package static func imported(_ bytes: [UInt8], now: Timestamp) async throws(WarrenError) -> AdminContext {
    let remedy = "export it again on a manager: warren context export"
    let context: AdminContext
    do {
      let file = try JSONDecoder().decode(File.self, from: Data(bytes))
      guard file.warrenContext == 1 else {
        throw WarrenError(
          .invalidArgument,
          "the context has format \(file.warrenContext), this warren knows 1; install a newer warren here")
      }
      let trust = TrustBundle(
        roots: try Array(pem: file.roots), links: try Array(pem: file.links ?? []))
      let credentials = try NodeCredentials(
        chain: try Array(pem: file.certificate), key: try P256.Signing.PrivateKey(pemRepresentation: file.key),
        trust: trust)
      guard file.cluster == credentials.identity.cluster.rawValue, file.name == credentials.identity.node.rawValue
      else {
        throw WarrenError(
          .invalidArgument, "the context's certificate is of another cluster or name than the file says; \(remedy)")
      }
      context = try AdminContext(addresses: file.addresses, credentials: credentials)
    } catch let error as WarrenError where error.code == .invalidArgument { throw error } catch {
      // The underlying error is omitted, because its text may quote the private key.
      throw WarrenError(.invalidArgument, "this is not a context that warren exported, or a damaged one; \(remedy)")
    }
    do {
      let verifier = CertificateVerifier(cluster: context.cluster, roots: context.credentials.trust.roots)
      let verified = try await verifier.verify(try context.credentials.chain.map { try $0.der }, as: .client, now: now)
      if verified.identity.role.isNode {
        throw WarrenError(
          .invalidArgument,
          "the context has the certificate of a node (\(verified.identity)), not of an administrator; \(remedy)")
      }
    } catch let refusal as CertificateRefusal { throw refusal.error } catch let error as WarrenError {
      throw error
    } catch {
      throw WarrenError(.invalidArgument, "the context's certificate cannot be read; \(remedy)")
    }
    return context
  }
}
