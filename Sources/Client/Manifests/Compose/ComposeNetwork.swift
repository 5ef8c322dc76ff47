import ClusterModel

/// The settings of a top-level network.
struct ComposeNetwork {
  private(set) var isInternal = false
  /// False for a driver such as macvlan, whose addresses are those of the LAN.
  private(set) var isSupported = true
  /// Where ports that name no address are published. Empty for all addresses.
  private(set) var hostAddress = ""
  /// The IPv4 subnets of `ipam`.
  private(set) var subnets: [IPv4Subnet] = []

  private static let keys = ["internal", "driver", "ipam", "enable_ipv4", "enable_ipv6", "attachable", "driver_opts"]

  /// - Parameter fields: without `ComposeResources.commonKeys`.
  init(_ fields: [DocumentValue.Entry], _ reading: ComposeReading) throws {
    for field in fields {
      switch field.key {
      case "internal": isInternal = try field.value.flag()
      case "driver":
        if ["bridge", "overlay"].contains(try field.value.text()) { break }
        isSupported = false
        try reading.leaveOut(field.value, "to put a service on the node's LAN, use network_mode: host")
      case "ipam": try readAddressing(field.value, reading)
      case "enable_ipv4":
        if try !field.value.flag() { reading.warn(field.value, "has no effect: every task has an IPv4 address") }
      case "enable_ipv6":
        guard try field.value.flag() else { break }
        reading.leaveOut(field, "containers have IPv4 addresses only; use network_mode: host")
      case "driver_opts":
        for option in try ComposeMerge.longForm(of: field.value, "driver_opts").fields() { try read(option, reading) }
      case "attachable": break
      default: throw DocumentError.unknown(field, ComposeResources.commonKeys + Self.keys)
      }
    }
  }

  private mutating func readAddressing(_ ipam: DocumentValue, _ reading: ComposeReading) throws {
    if let driver = try ipam.field("driver"), try driver.text() != "default" {
      reading.warn(driver, "has no effect: addresses come from the cluster's range")
    }
    guard let config = try ipam.field("config") else { return }
    for pool in try config.listOrOne() {
      if let text = try pool.field("subnet")?.text(), let subnet = try? IPv4Subnet(text) { subnets.append(subnet) }
      if let gateway = try pool.field("gateway") {
        reading.warn(gateway, "has no effect; to reach the node, use extra_hosts: [NAME:host-gateway]")
      }
    }
    reading.warn(
      config, "counts for ipv4_address only; a setting that trusts this subnet must also name the cluster's range")
  }

  private mutating func read(_ option: DocumentValue.Entry, _ reading: ComposeReading) throws {
    let text = try option.value.text()
    let isOff = ["false", "f", "0"].contains(text.lowercased())
    func warn(_ reason: String) { reading.warn(option.value, "has no effect: \(reason)") }
    switch option.key.trimmingPrefix("com.docker.network.") {
    case "bridge.host_binding_ipv4":
      guard IPAddressText.isValid(text) else {
        throw option.value.error("host_binding_ipv4 '\(text)' is not an IP address; use for example 127.0.0.1")
      }
      hostAddress = ["0.0.0.0", "::"].contains(text) ? "" : text
    case "bridge.enable_icc":
      if isOff { warn("the services of a network reach each other; give each a network of its own") }
    case "bridge.enable_ip_masquerade":
      if isOff { warn("tasks reach the outside with their node's address; internal: true prevents that") }
    case "bridge.name": warn("there is no interface of that name, so firewall rules for it do not apply")
    case "encrypted": break
    default: warn("all networks share one encrypted mesh")
    }
  }
}
