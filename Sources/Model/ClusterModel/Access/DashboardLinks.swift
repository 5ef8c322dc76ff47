/// The URLs of the dashboard's pages. They are computed from the current managers, so they cannot become outdated.
package struct DashboardLinks: Hashable, Sendable {
  /// The URL of the overview. It ends with a slash.
  package let overview: String
  /// The manager that the links name when it is up. Set only while they name another one, where its logins are invalid.
  package let replacedManager: NodeID?

  /// If the settings name no host or proxy, the links point to the oldest manager that is up. A browser's login is
  /// valid for only one address, so the chosen manager should change as rarely as possible.
  package init(_ settings: DashboardSettings, nodes: some Sequence<ClusterNode>) {
    let managers = nodes.filter(\.isManager).sorted { $0.memberID < $1.memberID }
    let manager = managers.first { $0.state == .ready } ?? managers.first
    var machine = manager.flatMap { HostPort($0.apiAddress)?.host } ?? ""
    if settings.linksByAddress, let description = manager?.description, machine == description.hostname {
      machine = description.underlay?.addresses.first { IPv4Address($0) != nil } ?? machine
    }
    let hosts = [settings.host, settings.listen.host, machine]
    let host = hosts.first { !["", "0.0.0.0", "::"].contains($0) } ?? "localhost"
    let direct = "https://\(HostPort(host: host, port: settings.listen.port))/"
    overview = settings.proxyURL.isEmpty ? direct : settings.proxyURL
    let isReplaced = settings.proxyURL.isEmpty && host == machine && manager?.id != managers.first?.id
    replacedManager = isReplaced ? managers.first?.id : nil
  }

  /// The URL of the page that shows the condition's cause and offers the actions that can resolve it.
  package func page(of condition: Condition) -> String {
    if condition.subject.isNode { return "\(overview)#/node/\(condition.subject.name)" }
    if condition.stacks.count == 1 { return "\(overview)#/stack/\(condition.stacks[0])" }
    return condition.subject.kind == "service" ? "\(overview)#/service/\(condition.subject.name)" : overview
  }

  /// The URL that logs a browser in. The code is in the URL's fragment, which browsers never send to a server.
  package func login(code: String) -> String { "\(overview)#/login/\(code)" }
}
