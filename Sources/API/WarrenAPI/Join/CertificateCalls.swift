package import ClusterModel
package import ClusterSecurity
package import ClusterTLS
package import Crypto
import FoundationEssentials
import GRPCCore
import GRPCNIOTransportHTTP2Posix
import SwiftProtobuf
import WarrenProto

/// The calls that a node makes to managers to renew its certificate. Each call tries the managers in turn on a new
/// connection, so that it presents the node's current certificate.
package struct CertificateCalls: Sendable {
  private let tls: ManagerTLS
  private let managers: @Sendable () async -> [String]

  /// - Parameter managers: returns the currently known managers, as `HOST:PORT`.
  package init(
    _ credentials: CurrentCredentials, patience: Duration = ManagerTLS.usualPatience,
    now: @escaping @Sendable () -> Timestamp,
    managers: @escaping @Sendable () async -> [String]
  ) {
    tls = ManagerTLS(credentials, patience: patience, now: now)
    self.managers = managers
  }

  /// The key hash of the cluster's current certificate authority; nil if no manager reports it. If a manager refuses
  /// this node's certificate, the result is "". That differs from every hash, so the caller renews the certificate.
  package func authority() async -> String? {
    do {
      let answer = try await any { client, options in
        try await client.getClusterInfo(.init(), options: options).authority
      }
      return answer.isEmpty ? nil : answer
    } catch let error as WarrenError where error.code == .unauthenticated {
      return ""
    } catch {
      return nil
    }
  }

  /// Lists the cluster's nodes. A manager calls this to learn the other managers' addresses.
  package func nodes() async throws -> [ClusterNode] {
    let answer = try await any { client, options in try await client.listNodes(.init(), options: options) }
    return try answer.nodes.map { try ClusterNode(wire: $0) }
  }

  package struct Renewed: Sendable {
    package var credentials: NodeCredentials
    /// The cluster's encryption keys. This and the following fields are filled in only when the node is a manager.
    package var sealingKeys: SealingKeyring?
    package var managers: [ClusterJoin.Manager]
    /// The node-down timeout and Raft profile of the other managers; nil if the response omits them.
    package var nodeDown: Duration?
    package var raftProfile: String?
  }

  /// Requests this node's next certificate.
  /// - Parameter asNewMember: true for a manager that has lost its log, and so needs a new Raft member id.
  package func renew(_ request: [UInt8], _ key: P256.Signing.PrivateKey, asNewMember: Bool = false) async throws
    -> Renewed
  {
    let message = Warren_V1_RequestCertificateRequest.with {
      $0.certificateRequest = Data(request)
      $0.newMember = asNewMember
    }
    let answer = try await any { client, options in try await client.requestCertificate(message, options: options) }
    let keys = answer.sealingKeys.isEmpty ? nil : try SealingKeyring(text: answer.sealingKeys)
    let settings = answer.settings
    return Renewed(
      credentials: try NodeCredentials(answer.issued, key: key), sealingKeys: keys,
      managers: answer.managers.map(ClusterJoin.Manager.init),
      nodeDown: settings.hasNodeDown ? Duration(wire: settings.nodeDown) : nil,
      raftProfile: settings.raftProfile.isEmpty ? nil : settings.raftProfile
    )
  }

  private func any<Result: Sendable>(
    _ body:
      @Sendable @escaping (Warren_V1_WarrenAPI.Client<HTTP2ClientTransport.Posix>, CallOptions) async throws -> Result
  ) async throws -> Result {
    var failures: [String] = []
    for text in await managers() {
      do {
        let dial = ManagerDial(try HostPort(manager: text), tls: tls, timeout: tls.patience * 6)
        return try await dial.call { client, options in
          try await body(Warren_V1_WarrenAPI.Client(wrapping: client), options)
        }
      } catch let failure as ManagerDial.Failure {
        switch failure {
        case .answered(let error) where error.code == .unauthenticated || error.code == .permissionDenied: throw error
        case .answered(let error), .silent(let error): failures.append("\(text): \(error.message)")
        }
      }
    }
    throw WarrenError(.unavailable, "no manager answers; tried \(failures.joined(separator: " | "))")
  }
}
