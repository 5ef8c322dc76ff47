import ClusterModel

extension HostPort {
  var isWildcard: Bool { ["", "0.0.0.0", "::"].contains(host) }

  /// The address to bind to. An IP address is used as it is, and `localhost` becomes 127.0.0.1. Any other name means
  /// all interfaces, because the address that it resolves to may change.
  var listened: HostPort {
    if host == "localhost" { return HostPort(host: "127.0.0.1", port: port) }
    return HostPort(host: host == "0.0.0.0" || (IPAddressText.isValid(host) && !isWildcard) ? host : "", port: port)
  }
}
