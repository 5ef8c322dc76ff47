import AccessControl
package import ClusterModel
package import ClusterSecurity
package import GRPCCore
package import GRPCSupport

/// The current RPC's caller and its permissions. `AccessInterceptor` sets it for later interceptors and handlers.
package struct AuthorizedCall: Sendable {
  /// The RPC that the current Swift task serves. It is set from the access check until the response ends.
  @TaskLocal package static var current: AuthorizedCall?

  package let method: String
  package let caller: Caller
  package internal(set) var scope: AccessRule.Scope
  /// The original caller's certificate. Nil for local and unauthenticated callers, and for a forwarded call that does
  /// not need the certificate.
  package let certificate: VerifiedCertificate?
  /// The address that the call came from, without its port.
  package let source: String
  /// The traffic counter of the call's connection; nil if the peer presented no certificate.
  package var traffic: ConnectionTraffic?
  /// The serial number of a user's client certificate; nil if the caller is not a user with such a certificate.
  var serial: String?
  /// The stored record of the caller's client certificate. Set only for viewers and deployers.
  var context: IssuedContext?
  /// Computes `callerName` lazily, because looking up a local user's name reads files, and few calls need it.
  var name: @Sendable () -> String = { "" }

  /// The caller's name, in the form of `AuditRecord.caller`.
  var callerName: String { name() }
  var isBrowser: Bool { caller.identity?.isBrowser == true }
  var deployer: Deployer? { context.flatMap { $0.role == .deployer ? Deployer($0) : nil } }

  /// If the caller may access only one node's objects, returns that node; otherwise nil.
  /// - Throws: `permissionDenied` if the call has not passed the access check.
  package static func ownNode() throws(WarrenError) -> NodeID? {
    guard let call = current else {
      throw WarrenError(.permissionDenied, "the caller was not authenticated; this is a bug in warren; report it")
    }
    if call.scope == .everything || call.context != nil { return nil }
    guard let identity = call.caller.identity else {
      throw WarrenError(
        .permissionDenied, "\(call.method) requires a node as its caller; this is a bug in warren; report it")
    }
    return identity.node
  }

  /// The node whose worker makes this call.
  /// - Throws: `permissionDenied` if the call has not passed the access check, or the caller is not a node.
  package static func callingNode() throws(WarrenError) -> NodeID {
    if let identity = current?.caller.identity, identity.role.isNode { return identity.node }
    throw WarrenError(
      .permissionDenied, "only a node can open a session; start a worker on the machine: warren worker start")
  }
}

extension AuthorizedCall {
  /// The metadata that identifies the original caller when this manager forwards the call. The leader trusts the
  /// metadata because it arrives with a manager's certificate.
  /// - Parameter manager: this manager's identity.
  package func forwarding(by manager: NodeIdentity) throws -> Metadata {
    var metadata = Metadata()
    metadata.addString(try caller.forwardedValue(by: manager), forKey: Caller.forwardedKey)
    if caller.role?.isNode != true { metadata.addString(callerName, forKey: Self.forwardedNameKey) }
    if let serial { metadata.addString(serial, forKey: Self.forwardedSerialKey) }
    // To renew a certificate the leader needs the certificate itself, so forward the chain for it to verify again.
    if try RPCPolicy.of(method).access.allowsExpired, let certificate {
      for part in certificate.chain { metadata.addBinary(try part.der, forKey: Self.forwardedCertificateKey) }
    }
    return metadata
  }

  static let forwardedCertificateKey = "warren-forwarded-certificate-bin"
  static let forwardedNameKey = "warren-forwarded-name"
  static let forwardedSerialKey = "warren-forwarded-serial"
}
