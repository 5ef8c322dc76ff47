import AccessControl
import ClusterModel
import ClusterSecurity
import ClusterStore
import ClusterTLS
import GRPCCore
import GRPCNIOTransportHTTP2Posix
import NIOConcurrencyHelpers
import X509

/// Identifies the caller, and lets the call through only if its `RPCPolicy` allows that caller.
struct AccessInterceptor: ServerInterceptor {
  enum Origin: Sendable {
    /// The unix socket. Its file mode controls access.
    case local
    case network(ConnectionGate)
  }

  let origin: Origin
  let node: NodeID
  let trust: StoredTrust
  let audit: AuditInterceptor
  let uses: ContextUses
  let now: @Sendable () -> Timestamp
  /// The monotonic clock for throttling failed callers. `now` is unsuitable, because the wall clock can be set back.
  let uptime: @Sendable () -> ContinuousClock.Instant
  /// Brings the local store up to date. It runs before a caller is refused, because the caller may have just joined
  /// through another manager, and so be missing from the local store.
  let refresh: @Sendable () async throws -> Void
  private let throttle = NIOLockedValueBox(JoinThrottle())
  private let recordedContexts = NIOLockedValueBox<[String: ContinuousClock.Instant]>([:])
  private let socketUsers = SocketPeer.Users()
  private static let invalidContextInterval = Duration.seconds(600)

  func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingServerRequest<Input>, context: ServerContext,
    next: @Sendable (StreamingServerRequest<Input>, ServerContext) async throws -> StreamingServerResponse<Output>
  ) async throws -> StreamingServerResponse<Output> {
    let source = if case .network = origin { Self.source(context) } else { "" }
    func serve(_ peer: VerifiedCertificate?, at gate: ConnectionGate?) async throws -> StreamingServerResponse<Output> {
      var call: AuthorizedCall
      do {
        call = try await authorize(peer, request, context.descriptor.method, source)
      } catch let error as WarrenError where error.code == .unauthenticated {
        if let peer { await recordInvalidContext(peer.identity, serial: peer.serial, error, context) }
        throw error
      }
      call.traffic = gate?.traffic(remote: context.remotePeer, local: context.localPeer)
      return try await AuthorizedCall.$current.serve(with: call) { try await next(request, context) }
    }
    guard case .network(let gate) = origin else { return try await serve(nil, at: nil) }
    let peer = await Self.peer(at: gate, context)
    if case .success(let known?) = peer { return try await serve(known, at: gate) }
    // Throttle logins separately. The dashboard's process sends all logins from one address, and failed logins must not
    // keep a node at that address from joining.
    let isLogin = context.descriptor.method == "AcceptInvitation"
    return try await throttled(isLogin ? "the dashboard at \(source)" : source) {
      let isOpen = try RPCPolicy.of(context.descriptor.method).access.allowsUnauthenticated
      guard case .failure(let refusal) = peer, refusal != .missing, !isOpen else {
        return try await serve(nil, at: nil)
      }
      if case .expired(let identity, _, _) = refusal {
        await recordInvalidContext(identity, serial: "", refusal.error, context)
      }
      throw refusal.error
    }
  }

  /// Writes an audit record for a call with a revoked or expired client certificate. Each certificate gets at most one
  /// record per `invalidContextInterval`, so that its holder cannot push other records out of the audit log.
  private func recordInvalidContext(
    _ identity: NodeIdentity, serial: String, _ refusal: WarrenError, _ context: ServerContext
  ) async {
    if identity.role.isNode { return }
    let isDue = recordedContexts.withLockedValue { [now = uptime()] recorded in
      recorded = recorded.filter { now - $0.value < Self.invalidContextInterval }
      let key = "\(identity) \(serial)"
      if recorded[key] != nil { return false }
      recorded[key] = now
      return true
    }
    if isDue { await audit.record(refusal, of: context.descriptor.method, by: identity.auditName, serial: serial) }
  }

  private static func peer(at gate: ConnectionGate, _ context: ServerContext) async -> Result<
    VerifiedCertificate?, CertificateRefusal
  > {
    let shown = (context.transportSpecific as? HTTP2ServerTransport.Posix.Context)?.peerCertificate
    do throws(CertificateRefusal) {
      return .success(try await gate.peer(remote: context.remotePeer, local: context.localPeer, shown: try? shown?.der))
    } catch {
      return .failure(error)
    }
  }

  private func authorize<Input: Sendable>(
    _ peer: VerifiedCertificate?, _ request: StreamingServerRequest<Input>, _ method: String, _ source: String
  ) async throws -> AuthorizedCall {
    let metadata = request.metadata
    let policy = try RPCPolicy.of(method)
    let forwarded = metadata[stringValues: Caller.forwardedKey].map { String($0) }
    let caller: Caller
    var certificate = peer
    switch origin {
    case .local where forwarded.isEmpty: caller = .local
    default: caller = try Caller(peer: peer, forwarded: forwarded)
    }
    if let peer {
      try await checkStanding(peer, mayChangeRole: policy.has(.allowsChangedRole) && forwarded.isEmpty)
      if !forwarded.isEmpty { certificate = try await forwardedCertificate(metadata, of: caller) }
    }
    // During a CA rotation, refuse users whose certificate is from the old CA. Otherwise anyone who stole the old CA's
    // key could pose as an administrator and get a new certificate or a token. Such users may still watch the
    // rotation's progress.
    if let certificate, !certificate.identity.role.isNode, !policy.has(.allowsOldAuthority),
      trust.isOutdated(certificate)
    {
      throw CertificateRefusal.outdated(certificate.identity).error
    }
    var call = AuthorizedCall(method: method, caller: caller, scope: .own, certificate: certificate, source: source)
    try await identify(&call, metadata)
    // Error messages name the CLI command if the caller is a viewer or a deployer, and the RPC method otherwise.
    let name = call.context == nil ? method : RPCPolicy.action(of: method).quoted
    do throws(WarrenError) {
      call.scope = try policy.access.check(name, by: caller, now: now())
      if call.isBrowser, !policy.has(.browsers) { throw BrowserLimits.refusal("use \(name)") }
    } catch {
      if error.code == .permissionDenied { try await audit.record(error, of: call, request) }
      throw error
    }
    return call
  }

  /// Fills in the caller's name, its certificate's serial number and, for a viewer or deployer, the stored record.
  private func identify(_ call: inout AuthorizedCall, _ metadata: Metadata) async throws {
    switch call.caller {
    case .stranger: call.name = { [source = call.source] in source }
    case .local:
      call.name = { [node, socketUsers, uptime, peer = SocketPeer(metadata)] in
        "\(peer.map { socketUsers.name(of: $0, now: uptime()) } ?? "unknown")@\(node)"
      }
    case .peer(let peer):
      call.name = { peer.identity.auditName }
      if peer.identity.role.isNode { return }
      call.serial = peer.serial
      if peer.expiredAt == nil, !trust.isOutdated(peer) { uses.note(peer) }
    case .forwarded(let identity, _):
      let name = metadata[stringValues: AuthorizedCall.forwardedNameKey].first { _ in true }.map { String($0) }
      call.name = { name ?? identity.auditName }
      call.serial = metadata[stringValues: AuthorizedCall.forwardedSerialKey].first { _ in true }.map { String($0) }
    }
    guard let identity = call.caller.identity, identity.isLimited else { return }
    let id = IssuedContext.ID(call.serial ?? "")
    if audit.store.view.contexts[id] == nil { try await refresh() }
    guard let context = audit.store.view.contexts[id], context.revokedAt == nil,
      NodeIdentity.Role(context.role) == identity.role
    else {
      throw WarrenError(
        .unauthenticated,
        "the cluster has no valid record of \(identity); it was revoked, or is newer than a restored backup; "
          + "ask an administrator for another context")
    }
    call.context = context
  }

  private func checkStanding(_ peer: VerifiedCertificate, mayChangeRole: Bool) async throws {
    do throws(CertificateRefusal) { try trust.standing.check(peer, mayChangeRole: mayChangeRole) } catch {
      do { try await refresh() } catch {
        throw (error as? WarrenError) ?? WarrenError(.unavailable, "the cluster's state cannot be read", cause: error)
      }
      do throws(CertificateRefusal) { try trust.standing.check(peer, mayChangeRole: mayChangeRole) } catch {
        throw error.error
      }
    }
    try await trust.keepKey(of: peer)
  }

  /// The verified certificate of the original caller, if the forwarded call carries one.
  private func forwardedCertificate(_ metadata: Metadata, of caller: Caller) async throws -> VerifiedCertificate? {
    let chain = metadata[binaryValues: AuthorizedCall.forwardedCertificateKey].map { Array($0) }
    guard !chain.isEmpty, let verifier = trust.verifier else { return nil }
    do throws(CertificateRefusal) {
      let certificate = try await verifier.verify(chain, as: .client, now: now(), grace: RenewalSchedule.grace)
      return certificate.identity == caller.identity ? certificate : nil
    } catch { throw error.error }
  }

  /// Runs an unauthenticated call, and throttles addresses from which many calls have failed.
  private func throttled<Output: Sendable>(
    _ source: String, _ body: () async throws -> StreamingServerResponse<Output>
  ) async throws -> StreamingServerResponse<Output> {
    try throttle.withLockedValue { try $0.began(source, now: uptime()) }
    var failed = true
    defer { throttle.withLockedValue { $0.ended(source, failed: failed, now: uptime()) } }
    let response = try await body()
    if case .success = response.accepted { failed = false }
    return response
  }

  /// The peer's address without the port, such as `10.0.0.1`. `IPAddressText.source` is not used because it groups
  /// nearby addresses, so one node's repeated failures would get its neighbours throttled too.
  private static func source(_ context: ServerContext) -> String {
    // gRPC writes `ipv4:10.0.0.1:80` or `ipv6:[::ffff:10.0.0.1]:80`.
    let address = context.remotePeer.fields(separator: ":").dropFirst().dropLast().joined(separator: ":")
    return String(address.filter { !"[]".contains($0) }.trimmingPrefix("::ffff:"))
  }
}

extension NodeIdentity {
  fileprivate var auditName: String { role.isNode ? "node/\(node)" : node.rawValue }
}
