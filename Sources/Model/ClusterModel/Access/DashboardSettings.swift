/// The options of `warren dashboard enable`, and the invitations that have not been used.
package struct DashboardSettings: Hashable, Sendable {
  /// The port is next to Warren's second ports, which applications are unlikely to publish.
  package static let defaultListen = HostPort(host: "", port: 24780)
  /// The name in the private authority's certificate, which is served while `host` has no certificate.
  package static let fallbackName = "dashboard.warren.internal"

  /// The name in the dashboard's certificate and in its links. May be empty.
  package var host = ""
  /// Where every manager listens.
  package var listen = defaultListen
  /// The URL at which an owner's proxy serves the dashboard. May be empty.
  package var proxyURL = ""
  /// The keyring that seals the codes of invitations and the contexts of browsers.
  package var sealedKeys: [UInt8]
  package var invitations: [Invitation] = []
  package var unknown = UnknownFields()

  package init(sealedKeys: [UInt8]) { self.sealedKeys = sealedKeys }
}
