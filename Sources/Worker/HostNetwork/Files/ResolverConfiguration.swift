import ClusterDNS
import ClusterModel

/// A task's `/etc/resolv.conf`, derived from the node's file.
package enum ResolverConfiguration {
  /// Returns the node's `resolv.conf` without loopback and IPv6 name servers, which a task's IPv4-only namespace cannot
  /// reach. If no server remains, uses `upstream`, the file that lists systemd-resolved's servers. Never falls back to
  /// a public server, so that private names are not sent to a third party.
  ///
  /// - Parameter chosen: the administrator's name servers for this node's tasks. If there are any, no others are used.
  package static func text(host: String, upstream: String?, chosen: [String] = []) -> String {
    guard chosen.isEmpty else {
      return filtered(host, keepingServers: false) + chosen.map { "nameserver \($0)\n" }.joined()
    }
    let own = filtered(host)
    if hasNameServer(own) { return own }
    if let upstream, hasNameServer(filtered(upstream)) { return filtered(upstream) }
    return own
  }

  /// The `resolv.conf` of a task in the cluster network. The cluster's domain is searched first, so that resolving a
  /// service name never waits for an external DNS server.
  package static func clusterText(host: String) -> String {
    let lines = words(in: host)
    // The last `search` or `domain` line wins: resolv.conf(5).
    let domains = lines.last { $0.first == "search" || $0.first == "domain" }?.dropFirst().filter { $0 != "." } ?? []
    let own = [["nameserver", "\(ClusterResolver.address)"], ["search", ClusterResolver.domain] + domains]
    return (own + lines.filter { $0.first == "options" }).map { $0.joined(separator: " ") + "\n" }.joined()
  }

  /// Applies a service's DNS settings. A task on the cluster network keeps the cluster's search domain and resolver.
  static func text(_ usual: String, with options: ContainerOptions) -> String {
    if options.dns.isEmpty, options.dnsSearch.isEmpty, options.dnsOptions.isEmpty { return usual }
    let lines = words(in: usual)
    func values(_ key: String, own: [String], keeping kept: String = "") -> [String] {
      let found = lines.filter { $0.first == key }.flatMap { $0.dropFirst() }
      return own.isEmpty ? found : found.filter { $0 == kept } + own.filter { $0 != "." }
    }
    let usesResolver = values("search", own: []).first == ClusterResolver.domain
    let servers = values("nameserver", own: usesResolver ? [] : options.dns).map { ["nameserver", $0] }
    let others = [
      ["search"] + values("search", own: options.dnsSearch, keeping: ClusterResolver.domain),
      ["options"] + values("options", own: options.dnsOptions),
    ]
    return (servers + others).filter { $0.count > 1 }.map { $0.joined(separator: " ") + "\n" }.joined()
  }

  /// Splits text into lines, and each line into words.
  static func words(in text: String) -> [[String]] {
    text.split(whereSeparator: \.isNewline).map { $0.split(whereSeparator: \.isWhitespace).map(String.init) }
  }

  private static func filtered(_ text: String, keepingServers: Bool = true) -> String {
    text.split(separator: "\n").filter { line in
      let words = line.split(whereSeparator: \.isWhitespace)
      guard let first = words.first, !first.hasPrefix("#"), !first.hasPrefix(";") else { return false }
      guard first == "nameserver" else { return true }
      guard words.count > 1, keepingServers else { return false }
      return !words[1].hasPrefix("127.") && !words[1].contains(":")
    }.map { $0 + "\n" }.joined()
  }

  package static func hasNameServer(_ text: String) -> Bool {
    text.split(separator: "\n").contains { $0.hasPrefix("nameserver") }
  }
}
