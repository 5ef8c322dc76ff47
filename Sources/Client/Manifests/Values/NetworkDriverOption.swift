import ClusterModel

/// How Warren treats a Docker network driver option from `driver_opts` or `docker network create --opt`.
package enum NetworkDriverOption: Equatable {
  /// The host address for published ports that specify no address. Empty means all addresses.
  case hostAddress(String)
  /// Warren's networks already behave as the option asks.
  case satisfied
  case ignored(reason: String)
  /// The option keeps traffic in, which Warren cannot do in that way.
  case refused(hint: String)

  package init(key: String, value: String) throws(ValueError) {
    let isOff = ["false", "f", "0"].contains(value.lowercased())
    switch key.trimmingPrefix("com.docker.network.") {
    case "bridge.host_binding_ipv4":
      guard IPAddressText.isValid(value) else {
        throw ValueError("host_binding_ipv4 '\(value)' is not an IP address; use for example 127.0.0.1")
      }
      self = .hostAddress(["0.0.0.0", "::"].contains(value) ? "" : value)
    case "bridge.enable_icc" where isOff:
      self = .refused(hint: "the services of a network reach each other; give each a network of its own")
    case "bridge.enable_ip_masquerade" where isOff:
      self = .refused(hint: "tasks reach the outside with their node's address; internal: true prevents that")
    case "bridge.name":
      self = .ignored(reason: "there is no interface of that name, so firewall rules for it do not apply")
    case "bridge.enable_icc", "bridge.enable_ip_masquerade", "encrypted": self = .satisfied
    default: self = .ignored(reason: "all networks share one encrypted mesh")
    }
  }
}
