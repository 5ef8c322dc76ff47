package import ClusterModel
import ClusterSecurity
package import ClusterStore
package import ManagerCore

/// Turns the managers' dashboard on and off.
package enum DashboardRules {
  /// The options of `warren dashboard enable`. Nil keeps a setting, and an empty string resets the setting to its
  /// default.
  package struct Options: Sendable {
    package var host: String?
    package var listen: String?
    package var proxyURL: String?

    package init() {}
  }

  private static let refusal = "the dashboard was not changed"

  /// Returns the most recent settings with these options applied. A dashboard that was off gets new keys.
  package static func settings(
    with options: Options, sealer: SecretSealer, in view: StoreView
  ) throws -> DashboardSettings {
    var settings = try view.cluster?.dashboard ?? newSettings(sealer, in: view)
    if let host = options.host { settings.host = try validated(host: host) }
    if let listen = options.listen { settings.listen = try validated(listen: listen) }
    if let url = options.proxyURL { settings.proxyURL = try validated(proxyURL: url) }
    let isOnEveryMachine = ["", "0.0.0.0", "::", "127.0.0.1", "::1"].contains(settings.listen.host)
    guard isOnEveryMachine || view.nodes.count(where: \.isManager) == 1 else {
      throw WarrenError.invalid(
        refusal, "every manager listens at the same address, and only one can have \(settings.listen.host)",
        "give --listen only a port, and restrict that with a firewall")
    }
    return settings
  }

  package static func enable(_ settings: DashboardSettings, in transaction: inout StoreTransaction) throws {
    guard var cluster = transaction.view.cluster else { throw NodeAdmission.noAuthority }
    cluster.dashboard = settings
    cluster.disabledDashboard = nil
    try transaction.put(cluster)
  }

  /// - Returns: the number of logins that were revoked; nil if the dashboard was off.
  package static func disable(now: Timestamp, in transaction: inout StoreTransaction) throws -> Int? {
    guard var cluster = transaction.view.cluster, cluster.dashboard != nil else { return nil }
    cluster.disabledDashboard = cluster.dashboard.take()
    cluster.disabledDashboard?.sealedKeys = []
    cluster.disabledDashboard?.invitations = []
    try transaction.put(cluster)
    let logins = transaction.view.contexts.filter { $0.isBrowser && $0.isValid(at: now) }
    return try ContextRules.revoke(logins, now: now, in: &transaction).count
  }

  private static func newSettings(_ sealer: SecretSealer, in view: StoreView) throws -> DashboardSettings {
    let keys = Array(SealingKeyring().text.utf8)
    var settings = view.cluster?.disabledDashboard ?? DashboardSettings(sealedKeys: [])
    settings.linksByAddress = true
    settings.sealedKeys = try sealer.keys().shared(in: view).seal(keys, for: .dashboardKeys)
    return settings
  }

  private static func validated(host: String) throws -> String {
    if host.isEmpty { return host }
    if IPAddressText.isValid(host) {
      throw WarrenError.invalid(refusal, "--host takes a name", "for links with an address, use --url https://IP:PORT")
    }
    let name = try HostName.normalized(host)
    if HostName.isWildcard(name) { throw WarrenError.invalid(refusal, "--host is a wildcard", "give one name") }
    return name
  }

  private static func validated(listen: String) throws -> HostPort {
    if listen.isEmpty { return DashboardSettings.defaultListen }
    let address = HostPort(listen.allSatisfy(\.isNumber) ? ":\(listen)" : listen, allowsNoHost: true)
    if let address, address.host.isEmpty || IPAddressText.isValid(address.host) { return address }
    throw WarrenError.invalid(refusal, "--listen \(listen.quoted) is not an address", "write PORT or IP:PORT")
  }

  /// Rejects a URL with a path, because other pages on the same origin could read the browser's dashboard login.
  private static func validated(proxyURL url: String) throws -> String {
    if url.isEmpty { return url }
    let match = url.wholeMatch(of: /(https:\/\/(?:[A-Za-z0-9.-]{1,200}|\[[0-9A-Fa-f:]{2,45}\])(?::([0-9]+))?)\/?/)
    guard let origin = match?.1, UInt16(match?.2 ?? "443") != nil else {
      throw WarrenError.invalid(
        refusal, "--url is not https://HOST or https://HOST:PORT", "give the dashboard a name or a port of its own")
    }
    return "\(origin)/"
  }
}
