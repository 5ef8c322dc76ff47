/// The options of `warren ingress enable`.
package struct IngressSettings: Hashable, Sendable {
  package static let defaultACMEServer = "https://acme-v02.api.letsencrypt.org/directory"

  /// The contact address of the ACME account.
  package var email: String
  /// The URL of the ACME directory.
  package var acmeServer = defaultACMEServer
  /// The root certificates of a private ACME server, in PEM. If empty, the system's trust store is used.
  package var acmeCA = ""
  /// The proxy's image and constraints as of the last `ingress enable`. The proxy's service may have been updated
  /// since.
  package var image = IngressProxy.defaultImage
  package var constraints: [String] = []
  /// The networks whose requests may set the client's address and scheme in forwarded headers. The list is passed to
  /// the proxy as a command-line argument.
  package var trustedProxies: [String] = []
  /// The networks whose clients get the private host names, beside `PrivateClients`.
  package var privateClients: [String] = []
  package var address: FloatingAddress?
  package var unknown = UnknownFields()

  package init(email: String) { self.email = email }
}
