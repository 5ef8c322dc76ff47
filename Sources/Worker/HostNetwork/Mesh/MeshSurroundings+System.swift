package import ClusterModel
import Foundation
import Sockets

extension MeshSurroundings {
  /// Reads this machine's addresses and subnets, except those in the cluster's range.
  mutating func readInterfaces(outside range: ClusterRange) {
    let interfaces = HostAddress.interfaces().filter { !($0.ipv4.map { range.subnet.contains($0.address) } ?? false) }
    (addresses, subnets) = (Set(interfaces.map(\.address)), interfaces.compactMap(\.ipv4?.subnet))
  }

  /// Resolves a host name with getaddrinfo(3), which blocks.
  static func resolve(_ host: String) -> [String] {
    var hints = addrinfo()
    hints.ai_socktype = Int32(SOCK_DGRAM.rawValue)
    var first: UnsafeMutablePointer<addrinfo>?
    guard getaddrinfo(host, nil, &hints, &first) == 0 else { return [] }
    defer { freeaddrinfo(first) }
    return sequence(first: first) { $0?.pointee.ai_next }.compactMap { entry in
      entry.flatMap {
        RawAddress(bytes: Array(UnsafeRawBufferPointer(start: $0.pointee.ai_addr, count: Int($0.pointee.ai_addrlen))))
          .endpoint?.host
      }
    }
  }

  /// Reads the saved endpoints. A missing or damaged file reads as empty, and the endpoints are discovered again.
  static func loadEndpoints(from path: String) -> [NodeID: HostPort] {
    let stored =
      FileManager.default.contents(atPath: path).flatMap { try? JSONDecoder().decode([String: String].self, from: $0) }
      ?? [:]
    return Dictionary(
      uniqueKeysWithValues: stored.compactMap { node, text in HostPort(text).map { (NodeID(node), $0) } })
  }

  static func save(_ endpoints: [NodeID: HostPort], to path: String) throws {
    let url = URL(filePath: path)
    try FileManager.default.createDirectory(at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
    try JSONEncoder().encode(Dictionary(uniqueKeysWithValues: endpoints.map { ($0.rawValue, $1.description) })).write(
      to: url, options: .atomic)
  }
}

extension Underlay {
  /// Describes this machine's current addresses and routes.
  /// - Parameter routes: the routes of an earlier survey; nil reads them from the kernel.
  package init(
    publicKey: [UInt8], port: UInt16, routes: [IPv4Subnet]? = nil, beside configuration: NetworkConfiguration
  ) {
    self.init(publicKey: publicKey, port: port)
    let usable = HostAddress.interfaces().filter { interface in
      let isLocal =
        ["127.", "169.254.", "fe80:"].contains(where: interface.address.hasPrefix) || interface.address == "::1"
      return !isLocal && !configuration.links.owns(interface.name)
    }
    addresses = Array(usable.map(\.address).prefix(Self.maximumAddresses))
    self.routes = routes ?? Array(HostRoutes.occupied(beside: configuration).prefix(Self.maximumRoutes))
  }
}
