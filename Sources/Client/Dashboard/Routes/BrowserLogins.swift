import ClusterModel
import ClusterSecurity
import ClusterTLS
import Crypto
import FoundationEssentials
import GRPCCore
import NIOConcurrencyHelpers
import WarrenAPI
import WarrenProto
import X509

/// Logs browsers in: exchanges an invitation code for a token, and connects to the manager as the token's user.
///
/// A token holds the user's private key and certificate in encrypted form, so this server stores no sessions.
///
/// The manager rate-limits failed authentication by address, and all browsers share this server's address. So bad
/// tokens are rejected here: a forged token fails to decrypt, and a token that the manager refused is remembered.
final class BrowserLogins: Sendable {
  private static let keyBytes = 32
  private static let call = CallOptions.limited(to: .seconds(25))
  private static let spentLink = WarrenError(
    .unauthenticated, "this link was used, or is older than ten minutes; get another with 'warren access invite'")
  private static let endedLogin = WarrenError(
    .unauthenticated, "this browser's login was revoked, or has ended with a restore or a new certificate authority")

  private let keys: SealingKeyring
  private let verifier: CertificateVerifier
  private let manager: HostPort
  private let now: @Sendable () -> Timestamp
  /// The invitation codes and tokens that are no longer valid. Only values that the cluster issued are added, so an
  /// attacker cannot make the set grow.
  private let refused = NIOLockedValueBox<Set<String>>([])

  init(keys: SealingKeyring, verifier: CertificateVerifier, manager: HostPort, now: @escaping @Sendable () -> Timestamp)
  {
    self.keys = keys
    self.verifier = verifier
    self.manager = manager
    self.now = now
  }

  /// Redeems a single-use invitation code, and returns a login token.
  func logIn(code: String, client: String) async throws -> String {
    guard open(code, for: .invitation) != nil else {
      throw WarrenError(
        .unauthenticated, "this link is incomplete, or not of this cluster; get another with 'warren access invite'")
    }
    guard refused.withLockedValue({ $0.insert(code).inserted }) else { throw Self.spentLink }
    let key = P256.Signing.PrivateKey()
    let request = try Warren_V1_AcceptInvitationRequest.with {
      $0.code = code
      $0.client = client
      $0.certificateRequest = Data(try CertificateRequest.make(for: "browser", key: key))
    }
    do {
      let tls = ManagerTLS(anonymousWith: verifier, now: now)
      let answer = try await WarrenClient.connected(to: ManagerReach(manager), tls: tls) { client in
        try await client.call { try await $0.acceptInvitation(request, options: Self.call) }
      }
      // Let one more use of the link reach the manager, which records it.
      refused.withLockedValue { _ = $0.remove(code) }
      let context = Array(key.rawRepresentation) + (answer.issued.chain.first ?? Data())
      return Hexadecimal.text(try keys.seal(context, for: .browserContext))
    } catch {
      // Unless the manager rejected the code, let the user retry it, for example once the cluster has a quorum again.
      if (error as? WarrenError)?.code != .unauthenticated { refused.withLockedValue { _ = $0.remove(code) } }
      throw error
    }
  }

  /// Asks the manager which user the token belongs to.
  func session(of token: String) async throws -> (DashboardCluster, DashboardCaller) {
    let connect = try connection(with: token)
    var caller = Warren_V1_GetCallerResponse()
    do {
      try await connect { caller = try await $0.caller(Self.call) }
    } catch let error as WarrenError where error.code == .unauthenticated {
      refused.withLockedValue { _ = $0.insert(token) }
      throw Self.endedLogin
    }
    return (DashboardCluster(call: Self.call, connect: connect, connectForLogs: connect), DashboardCaller(caller))
  }

  func logOut(_ token: String) async throws {
    let connect = try connection(with: token)
    do {
      try await connect { client in _ = try await client.call { try await $0.logOut(.init(), options: Self.call) } }
    } catch {
      // A successful logout may cut the connection before the response. Check whether the token still works.
      _ = try? await session(of: token)
      guard refused.withLockedValue({ $0.contains(token) }) else { throw error }
    }
  }

  private func connection(with token: String) throws -> LogSubscription.Connect {
    guard let context = open(token, for: .browserContext) else {
      throw WarrenError(.unauthenticated, "this browser is not logged in")
    }
    if refused.withLockedValue({ $0.contains(token) }) { throw Self.endedLogin }
    let credentials = try NodeCredentials(
      chainDER: [Array(context.dropFirst(Self.keyBytes))],
      key: try P256.Signing.PrivateKey(rawRepresentation: context.prefix(Self.keyBytes)),
      trust: TrustBundle(roots: verifier.roots))
    if credentials.certificate.expiresAt < now() {
      throw WarrenError(.unauthenticated, "this browser's login has expired")
    }
    let tls = ManagerTLS(CurrentCredentials(credentials), now: now)
    return { [manager] body in try await WarrenClient.connected(to: ManagerReach(manager), tls: tls, body) }
  }

  private func open(_ text: String, for purpose: SealingPurpose) -> [UInt8]? {
    Hexadecimal.bytes(text).flatMap { try? keys.open($0, for: purpose) }
  }
}
