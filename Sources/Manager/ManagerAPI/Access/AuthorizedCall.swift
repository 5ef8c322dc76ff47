import AccessControl
package import ClusterModel
package import ClusterSecurity
package import GRPCCore
package import GRPCSupport

/// Whose call is being served, and how much of it they may have: made by `AccessInterceptor`, there for whatever comes
/// after it.
package struct AuthorizedCall: Sendable {
  /// Of the task that serves the call, from the interceptors behind the access check to the end of the response.
  @TaskLocal package static var current: AuthorizedCall?

  package let method: String
  package let caller: Caller
  package internal(set) var scope: AccessRule.Scope
  /// The caller's own, also of one whose call another manager passed on. Nil for root and strangers, and for calls that
  /// were passed on in which it is of no use.
  package let certificate: VerifiedCertificate?
  /// The address that the call came from, without its port.
  package let source: String
  /// Of the connection that the call came over, if that has a certificate.
  package var traffic: ConnectionTraffic?
  /// Of the caller's context, if it has one.
  var serial: String?
  /// The record of a viewer's or a deployer's context.
  var context: IssuedContext?
  /// Finds out `callerName`, which for a socket reads files. Most calls do not need it.
  var name: @Sendable () -> String = { "" }

  /// As `AuditRecord.caller`.
  var callerName: String { name() }
  var deployer: Deployer? { context.flatMap { $0.role == .deployer ? Deployer($0) : nil } }

  /// For handlers: nil when the caller may have everything, else the node whose own the caller may have.
  /// - Throws: for a call that nobody checked.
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

  /// The node whose worker calls.
  /// - Throws: `permissionDenied` when nobody checked whose call it is, or the caller is no node.
  package static func callingNode() throws(WarrenError) -> NodeID {
    if let identity = current?.caller.identity, identity.role.isNode { return identity.node }
    throw WarrenError(
      .permissionDenied, "only a node can open a session; start a worker on the machine: warren worker start")
  }
}

/// Passing calls on to the leader.
extension AuthorizedCall {
  /// What names the caller beside a call that this manager passes on. The leader believes it because a manager's
  /// certificate says it.
  /// - Parameter manager: this one.
  package func forwarding(by manager: NodeIdentity) throws -> Metadata {
    var metadata = Metadata()
    metadata.addString(try caller.forwardedValue(by: manager), forKey: Caller.forwardedKey)
    if caller.role?.isNode != true { metadata.addString(callerName, forKey: Self.forwardedNameKey) }
    if let serial { metadata.addString(serial, forKey: Self.forwardedSerialKey) }
    // The leader looks at the certificate itself where it is the certificate that counts.
    if try RPCPolicy.of(method).access.allowsExpired, let certificate {
      for part in certificate.chain { metadata.addBinary(try part.der, forKey: Self.forwardedCertificateKey) }
    }
    return metadata
  }

  static let forwardedCertificateKey = "warren-forwarded-certificate-bin"
  static let forwardedNameKey = "warren-forwarded-name"
  static let forwardedSerialKey = "warren-forwarded-serial"
}
