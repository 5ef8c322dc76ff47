package import ClusterModel
import Foundation
import Sockets

/// This machine's IPv4 routes, from `/proc/net/route`.
package enum HostRoutes {
  struct Route: Equatable {
    var interface: String
    var subnet: IPv4Subnet
    var metric: Int

    /// False for a route larger than a /8, which VPNs install in place of a default route.
    var isSpecific: Bool { subnet.prefixLength >= 8 }
  }

  /// The candidates for the bridge's subnet. They avoid 10.88.0.0/16 and up (Podman, buildah) and 10.85.0.0/16 (CRI-O).
  /// The small subnets are for machines that route all of 10.0.0.0/8. They lie at the end of their private ranges,
  /// because Docker and home networks allocate from the start.
  package static let bridgeSubnets = [
    "10.87.0.0/16", "10.86.0.0/16", "10.84.0.0/16", "10.71.0.0/16", "192.168.252.0/22", "172.31.252.0/22",
    "100.127.252.0/22",
  ].compactMap { try? IPv4Subnet($0) }

  package static func freeSubnet(avoiding used: [IPv4Subnet]) -> IPv4Subnet? {
    bridgeSubnets.first { !used.contains(where: $0.overlaps) }
  }

  /// Throws `failedPrecondition` if the tasks' subnet overlaps another route of this machine, which would misroute
  /// traffic. `ignoring` names bridges that are about to be removed.
  package static func check(_ configuration: NetworkConfiguration, ignoring: Set<String> = []) throws {
    try check(configuration, ignoring: ignoring, table: table())
  }

  static func check(_ configuration: NetworkConfiguration, ignoring: Set<String>, table: String) throws {
    let routes = parse(table).filter {
      !configuration.links.owns($0.interface) && !ignoring.contains($0.interface) && $0.isSpecific
    }
    if let route = routes.first(where: { $0.subnet.overlaps(configuration.subnet) }) {
      let example = freeSubnet(avoiding: routes.map(\.subnet)).map { ", for example \($0)" } ?? ""
      let owner = route.interface.contains("podman") ? " (podman's network has the same addresses by default)" : ""
      throw WarrenError(
        .failedPrecondition,
        "The container subnet \(configuration.subnet) overlaps \(route.subnet), which this machine reaches over \(route.interface)\(owner); "
          + "choose another with --cni-subnet\(example)")
    }
  }

  /// The subnets in use on this machine, largest first: its routes, its interfaces' subnets and the bridge's subnet.
  /// The cluster's address range must not overlap them.
  package static func occupied(beside configuration: NetworkConfiguration) -> [IPv4Subnet] {
    let routes = subnets(besideBridge: configuration.bridge)
    let addresses = HostAddress.interfaces().filter { !configuration.links.owns($0.name) }.compactMap(\.ipv4?.subnet)
    // Skip subnets larger than a /8, which VPNs install in place of a default route.
    return Set(routes + addresses + [configuration.subnet]).filter {
      $0.prefixLength >= 8 && $0.network.bytes[0] != 127
    }
    .sorted { ($0.prefixLength, $0.network) < ($1.prefixLength, $1.network) }
  }

  /// The subnets that this machine routes, except those on the interfaces of the Warren daemon that uses `bridge`.
  package static func subnets(besideBridge bridge: String) -> [IPv4Subnet] {
    let links = LinkNames(bridge: bridge)
    return parse(table()).filter { !links.owns($0.interface) && $0.isSpecific }.map(\.subnet)
  }

  /// The MTU of the default route's link; nil without a default route.
  package static func defaultMTU() -> Int? {
    guard let interface = defaultInterface(table()),
      let text = try? String(contentsOfFile: "/sys/class/net/\(interface)/mtu", encoding: .utf8)
    else { return nil }
    return Int(text.trimmed)
  }

  /// The local address used to reach `target`; nil without a route. It connects a UDP socket, which sends no packet.
  package static func sourceAddress(towards target: HostPort) -> String? {
    guard let address = RawAddress(target), let socket = try? Socket(address.family, .datagram),
      (try? socket.connect(to: address)) != nil
    else { return nil }
    return socket.localAddress?.endpoint?.host
  }

  static func defaultInterface(_ table: String) -> String? {
    let routes = parse(table) { $0.drop { $0 > UInt8(ascii: " ") }.dropFirst().starts(with: "00000000".utf8) }
    return routes.filter { $0.subnet.prefixLength == 0 }.min { $0.metric < $1.metric }?.interface
  }

  static func subnets(on interface: String) -> [IPv4Subnet] {
    parse(table()) { $0.starts(with: "\(interface)\t".utf8) }.map(\.subnet)
  }

  static func table() -> String { KernelFile.text("/proc/net/route") }

  /// - Parameter isWanted: selects lines before they are parsed. A line starts with the interface and the destination.
  static func parse(_ table: String, where isWanted: (Substring.UTF8View) -> Bool = { _ in true }) -> [Route] {
    // Parse bytes, for speed: every container start reads this table, which has a line for each container.
    table.utf8.split(separator: UInt8(ascii: "\n")).dropFirst().filter(isWanted).compactMap { line in
      let fields = line.split { $0 <= UInt8(ascii: " ") }.map { String(decoding: $0, as: UTF8.self) }
      guard fields.count > 7, let destination = UInt32(fields[1], radix: 16), let mask = UInt32(fields[7], radix: 16),
        let flags = UInt32(fields[3], radix: 16), flags & unreachable == 0
      else { return nil }
      return Route(
        interface: fields[0],
        subnet: IPv4Subnet(address: IPv4Address(rawValue: destination.byteSwapped), prefixLength: mask.nonzeroBitCount),
        metric: Int(fields[6]) ?? 0)
    }
  }

  /// RTF_REJECT: a route that leads nowhere.
  private static let unreachable: UInt32 = 0x200
}
