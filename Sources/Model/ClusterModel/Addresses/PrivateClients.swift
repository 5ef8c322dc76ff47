/// The clients that are not on the internet. They get private host names, and a port on any node.
package enum PrivateClients {
  /// RFC 1918, the shared range that VPNs use (RFC 6598), loopback and link-local addresses.
  package static let ipv4 = [
    "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12", "192.168.0.0/16",
  ]
  /// Loopback, unique local and link-local addresses. A LAN also uses public ones, so a node adds its own prefixes.
  package static let ipv6 = ["::1/128", "fc00::/7", "fe80::/10"]
}
