/// The URLs of the dashboard's pages. They follow from the current managers, so no stored address can become outdated.
package struct DashboardLinks: Hashable, Sendable {
  /// The URL of the overview. It ends with a slash.
  package let overview: String

  /// Without a host or a proxy, links name the oldest manager that is up. A browser's login belongs to one address, so
  /// that choice should change as rarely as possible.
  package init(_ settings: DashboardSettings, nodes: some Sequence<ClusterNode>) {
    let managers = nodes.filter(\.isManager).sorted { $0.memberID < $1.memberID }
    let manager = managers.first { $0.state == .ready } ?? managers.first
    let hosts = [settings.host, settings.listen.host, manager.flatMap { HostPort($0.apiAddress)?.host } ?? ""]
    let host = hosts.first { !["", "0.0.0.0", "::"].contains($0) } ?? "localhost"
    let direct = "https://\(HostPort(host: host, port: settings.listen.port))/"
    overview = settings.proxyURL.isEmpty ? direct : settings.proxyURL
  }

  /// The URL of the page that shows the condition's cause, and has the buttons for it.
  package func page(of condition: Condition) -> String {
    if condition.subject.isNode { return overview }
    if condition.stacks.count == 1 { return "\(overview)#/stack/\(condition.stacks[0])" }
    return condition.subject.kind == "service" ? "\(overview)#/service/\(condition.subject.name)" : overview
  }

  /// The code is in the fragment, which a browser sends to no server.
  package func login(code: String) -> String { "\(overview)#/login/\(code)" }
}
