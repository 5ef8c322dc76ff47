package import ClusterModel
package import ClusterSecurity
import ClusterTLS
package import Crypto
import FoundationEssentials
import GRPCCore
import GRPCNIOTransportHTTP2Posix
import NIOConcurrencyHelpers
import SwiftProtobuf
package import WarrenProto

/// Joins a machine to a cluster. It verifies a manager against the CA hash in the join token, sends the token and a
/// certificate request, and receives a certificate.
package struct ClusterJoin: Sendable {
  /// The result of a successful join.
  package struct Member: Sendable {
    package var credentials: NodeCredentials
    /// The cluster's sealing keys, which only a manager receives.
    package var sealingKeys: SealingKeyring?
    package var managers: [Manager]
    /// The address of the manager that admitted the node, as it was dialled.
    package var through: HostPort
    /// Notes to show to the user who joins the node.
    package var notes: [String] = []

    package var cluster: ClusterID { credentials.identity.cluster }
  }

  package struct Manager: Sendable, Hashable {
    package var node: NodeID
    package var apiAddress: String
    package var raftAddress: String
    /// The manager's Raft member id.
    package var memberID: UInt64 = 0
  }

  private let addresses: [HostPort]
  private let token: JoinSecret
  private let node: ClusterNode
  private let version: String
  private let apiVersions: ClosedRange<UInt32>
  private let now: @Sendable () -> Timestamp
  private let patience: Duration
  private let key: P256.Signing.PrivateKey

  /// - Parameters:
  ///   - addresses: the managers' API addresses as `HOST:PORT`, tried in this order.
  ///   - token: the join token, 64 hexadecimal characters.
  ///   - node: the node to register, with its id, roles, description, labels and addresses.
  ///   - version: this binary's version, for an error message.
  ///   - apiVersions: the API versions that this binary supports.
  ///   - key: the node's key. Store it on disk first: if an answer is lost, only a retry with the same key succeeds.
  ///   - patience: how long to try each address.
  /// - Throws: `invalidArgument` for a malformed token or address.
  package init(
    _ addresses: [String], token: String, node: ClusterNode, version: String,
    apiVersions: ClosedRange<UInt32> = APIVersion.spoken,
    key: P256.Signing.PrivateKey = P256.Signing.PrivateKey(), patience: Duration = ManagerTLS.usualPatience,
    now: @escaping @Sendable () -> Timestamp
  ) throws(WarrenError) {
    self.addresses = try ManagerReach(addresses).addresses
    self.token = try JoinSecret(token)
    self.node = node
    self.version = version
    self.apiVersions = apiVersions
    self.now = now
    self.patience = patience
    self.key = key
  }

  /// The error codes that prove that the manager did not admit the node. After any other error, it may have done so.
  private static let refusals: Set<WarrenError.Code> = [
    .invalidArgument, .unauthenticated, .permissionDenied, .failedPrecondition, .alreadyExists, .notFound,
  ]

  /// Joins the cluster. A retry is safe: it uses the same key, so the manager recognizes a node that it has admitted.
  /// - Throws: the error from a manager that refuses the join or, if no manager answers, an error listing each address.
  ///   The error's `reason` is `notTakenIn` if it is certain that no manager has admitted the node.
  package func run() async throws -> Member {
    var failures: [String] = []
    var isRefused = false
    var mayBeTakenIn = false
    for address in addresses {
      let wasAsked = NIOLockedValueBox(false)
      do throws(ManagerDial.Failure) {
        let answer = try await join(at: address) { wasAsked.withLockedValue { $0 = true } }
        mayBeTakenIn = true
        return try member(answer, address)
      } catch {
        switch error {
        // The request itself was refused, so another manager would answer the same.
        case .answered(var error) where error.code != .unavailable && error.code != .internalError:
          if !mayBeTakenIn, Self.refusals.contains(error.code) { error.reason = error.reason ?? .notTakenIn }
          throw error
        case .answered(let error), .silent(let error):
          if wasAsked.withLockedValue({ $0 }) { mayBeTakenIn = true }
          if error.code == .unauthenticated { isRefused = true }
          failures.append("\(address): \(error.message)")
        }
      }
    }
    throw WarrenError(
      isRefused ? .unauthenticated : .unavailable,
      "no manager admits node \(node.id); \(failures.joined(separator: " | "))",
      reason: mayBeTakenIn ? nil : .notTakenIn)
  }

  private func join(at address: HostPort, asked: @escaping @Sendable () -> Void) async throws(ManagerDial.Failure)
    -> Warren_V1_JoinClusterResponse
  {
    let request: Warren_V1_JoinClusterRequest
    do {
      let der = try CertificateRequest.make(for: node.id, key: key)
      request = .with {
        $0.token = token.text
        $0.certificateRequest = Data(der)
        $0.node = node.wire
        $0.sentAt = now().wire
        $0.apiVersion = apiVersions.upperBound
        $0.oldestApiVersion = apiVersions.lowerBound
      }
    } catch { throw .silent(WarrenError(.internalError, "the certificate request cannot be made", cause: error)) }
    return try await ManagerDial(
      address, tls: ManagerTLS(joiningWith: token, patience: patience, now: now, believed: asked), timeout: patience * 6
    )
    .call {
      client, options in
      try await Warren_V1_WarrenAPI.Client(wrapping: client).joinCluster(request, options: options)
    }
  }

  private func member(_ answer: Warren_V1_JoinClusterResponse, _ address: HostPort) throws(ManagerDial.Failure)
    -> Member
  {
    do throws(WarrenError) { return try checked(answer, address) } catch { throw .answered(error) }
  }

  private func checked(_ answer: Warren_V1_JoinClusterResponse, _ address: HostPort) throws(WarrenError) -> Member {
    guard !answer.issued.chain.isEmpty else {
      throw WarrenError(
        .failedPrecondition,
        "the manager is of version \(answer.version), this is \(version); install the same version here and there")
    }
    let credentials = try NodeCredentials(answer.issued, key: key)
    let identity = credentials.identity
    guard identity.node == node.id, (identity.role == .manager) == node.roles.contains(.manager),
      credentials.trust.pins.contains(token.pin)
    else {
      throw WarrenError(
        .dataLoss,
        "the manager answered with a certificate for \(identity), which was not asked for; it may be damaged; ask another"
      )
    }
    return Member(
      credentials: credentials,
      sealingKeys: answer.sealingKeys.isEmpty ? nil : try SealingKeyring(text: answer.sealingKeys),
      managers: answer.managers.map(Manager.init), through: address, notes: answer.notes.map(SafeText.singleLine))
  }
}

extension ClusterJoin.Manager {
  init(_ wire: Warren_V1_JoinManager) {
    self.init(
      node: NodeID(wire.nodeID), apiAddress: wire.apiAddress, raftAddress: wire.raftAddress, memberID: wire.memberID)
  }
}

extension NodeCredentials {
  /// Creates credentials from the certificate that a manager issued for this key.
  package init(_ issued: Warren_V1_IssuedCertificate, key: P256.Signing.PrivateKey) throws(WarrenError) {
    let trust = try TrustBundle(rootsDER: issued.roots.map { Array($0) }, linksDER: issued.links.map { Array($0) })
    try self.init(chainDER: issued.chain.map { Array($0) }, key: key, trust: trust)
  }
}
