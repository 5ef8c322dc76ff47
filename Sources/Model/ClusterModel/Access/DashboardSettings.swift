/// The options of `warren dashboard enable`, and the invitations that have not been used.
package struct DashboardSettings: Hashable, Sendable {
  /// The default port is near Warren's fallback ports (see `OwnPort`), which applications are unlikely to publish.
  package static let defaultListen = HostPort(host: "", port: 24780)
  /// The host name in the dashboard's fallback certificate, which Warren's private certificate authority signs. The
  /// dashboard serves the fallback certificate until a certificate for `host` exists.
  package static let fallbackName = "dashboard.warren.internal"

  /// The host name used in the dashboard's certificate and URLs. May be empty.
  package var host = ""
  /// The address on which every manager serves the dashboard.
  package var listen = defaultListen
  /// The dashboard's URL behind the user's own reverse proxy. Empty if there is no such proxy.
  package var proxyURL = ""
  /// Whether links name a manager by its IP address, if its API address is only the machine's name, which other devices
  /// often cannot resolve. False for a dashboard that 0.6.0 enabled, because its logins belong to that name.
  package var linksByAddress = false
  /// The keyring that encrypts invitation codes and the contexts (credentials) of logged-in browsers.
  package var sealedKeys: [UInt8]
  package var invitations: [Invitation] = []
  package var unknown = UnknownFields()

  package init(sealedKeys: [UInt8]) { self.sealedKeys = sealedKeys }
}
