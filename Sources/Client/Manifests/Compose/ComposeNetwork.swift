import ClusterModel

/// The settings of a top-level network.
struct ComposeNetwork {
  private(set) var isInternal = false
  /// False for a driver such as macvlan, which gives containers addresses on the LAN.
  private(set) var isSupported = true
  /// The host address for published ports that specify no address. Empty means all addresses.
  private(set) var hostAddress = ""
  /// The IPv4 subnets of `ipam`.
  private(set) var subnets: [IPv4Subnet] = []

  private static let keys = ["internal", "driver", "ipam", "enable_ipv4", "enable_ipv6", "attachable", "driver_opts"]

  /// - Parameter fields: the network's keys, without `ComposeResources.commonKeys`.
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
    switch try option.value.text({ try NetworkDriverOption(key: option.key, value: $0) }) {
    case .hostAddress(let address): hostAddress = address
    case .ignored(let reason): reading.warn(option.value, "has no effect: \(reason)")
    case .refused(let hint): try reading.leaveOut(option.value, hint)
    case .satisfied: break
    }
  }
}
