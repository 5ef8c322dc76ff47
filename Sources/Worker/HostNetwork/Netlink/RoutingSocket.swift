import ClusterModel
import Glibc
import Sockets

/// Links, addresses, routes and neighbours of one network namespace. Formats: rtnetlink(7), and the kernel's
/// include/uapi/linux/{rtnetlink,if_link,if_addr,neighbour,veth}.h.
struct RoutingSocket {
  struct Route: Hashable {
    var destination: IPv4Subnet
    var link: Int32
    var gateway: IPv4Address?
    var source: IPv4Address?
    var metric: UInt32 = 0
    var mtu: Int?
    /// Turns path MTU discovery off, except for sockets that demand it.
    var locksMTU = false
  }

  struct Link {
    var index: Int32
    var name: String
    var isUp: Bool
    /// The index of the bridge that the link is a port of; 0 for none.
    var master: Int32
    /// The interface index of a veth's peer, valid in the peer's network namespace.
    var peer: Int32
  }

  private static let mainTable: UInt8 = 254
  /// `RTPROT_STATIC`, which identifies Warren's routes. The kernel and `ip route` use other protocol values.
  private static let staticProtocol: UInt8 = 4

  private typealias Attribute = NetlinkAttribute

  private enum Request {
    static let (newLink, deleteLink, getLink): (UInt16, UInt16, UInt16) = (16, 17, 18)
    static let (newAddress, deleteAddress): (UInt16, UInt16) = (20, 21)
    static let (newRoute, deleteRoute, newNeighbour): (UInt16, UInt16, UInt16) = (24, 25, 28)
    static let getRoute: UInt16 = 26
  }

  private enum LinkField {
    static let (address, name, mtu, master): (UInt16, UInt16, UInt16, UInt16) = (1, 3, 4, 10)
    static let (info, namespace): (UInt16, UInt16) = (18, 28)
    static let otherEnd: UInt16 = 5
    /// Attributes nested in `info`.
    static let (kind, data): (UInt16, UInt16) = (1, 2)
    /// An attribute nested in a veth's `data`.
    static let peer: UInt16 = 1
  }

  private enum RouteField {
    static let (destination, link, gateway): (UInt16, UInt16, UInt16) = (1, 4, 5)
    static let (priority, source, metrics): (UInt16, UInt16, UInt16) = (6, 7, 8)
    /// Attributes nested in `metrics`.
    static let mtu: UInt16 = 2
    static let lock: UInt16 = 1
  }

  private let socket: NetlinkSocket

  init(in namespace: String? = nil) throws(SystemError) { socket = try NetlinkSocket(.route, in: namespace) }

  func index(of name: String) -> Int32? { link(named: name)?.index }

  func link(named name: String) -> Link? { link(matching: Self.link(name)) }

  func link(at index: Int32) -> Link? {
    link(matching: UInt32(0).nativeBytes + index.nativeBytes + UInt64(0).nativeBytes)
  }

  private func link(matching request: [UInt8]) -> Link? {
    guard let reply = (try? socket.request(Request.getLink, [], request))?.first else { return nil }
    let fields = Attribute.byType(reply.dropFirst(16))
    return Link(
      index: Int32(nativeBytes: reply.dropFirst(4)),
      name: String(decoding: fields[LinkField.name]?.dropLast() ?? [], as: UTF8.self),
      isUp: UInt32(nativeBytes: reply.dropFirst(8)) & UInt32(IFF_UP) != 0,
      master: Int32(nativeBytes: fields[LinkField.master] ?? []),
      peer: Int32(nativeBytes: fields[LinkField.otherEnd] ?? []))
  }

  func attach(_ name: String, toBridge bridge: Int32) throws(SystemError) {
    try socket.request(Request.newLink, [], Self.link(name) + Attribute.number(LinkField.master, bridge))
  }

  /// Makes a link that needs no settings: a `bridge` or a `wireguard` device.
  func addLink(_ name: String, kind: String, hardwareAddress: [UInt8]? = nil) throws(SystemError) {
    let address = hardwareAddress.map { Attribute.bytes(LinkField.address, $0) } ?? []
    let info = Attribute.nested(LinkField.info, [Attribute.text(LinkField.kind, kind)])
    try socket.request(Request.newLink, [.create, .exclusive], Self.link(name) + address + info)
  }

  /// Makes a veth pair whose other end is `eth0` in the namespace that the descriptor `namespace` refers to.
  func addVeth(
    _ name: String, hardwareAddress: [UInt8], peerHardwareAddress: [UInt8]? = nil, mtu: Int, namespace: Int32,
    bridge: Int32?
  ) throws(SystemError) {
    let size = Attribute.number(LinkField.mtu, UInt32(mtu))
    let peerAddress = peerHardwareAddress.map { Attribute.bytes(LinkField.address, $0) } ?? []
    let peerFields = [Self.link("eth0"), size, peerAddress, Attribute.number(LinkField.namespace, namespace)]
    let peer = Attribute.bytes(LinkField.peer, peerFields.flatMap(\.self))
    let info = Attribute.nested(
      LinkField.info, [Attribute.text(LinkField.kind, "veth"), Attribute.nested(LinkField.data, [peer])])
    let master = bridge.map { Attribute.number(LinkField.master, $0) } ?? []
    let fields = [Self.link(name), size, Attribute.bytes(LinkField.address, hardwareAddress), master, info]
    try socket.request(Request.newLink, [.create, .exclusive], fields.flatMap(\.self))
  }

  /// - Returns: the link's index.
  func bringUp(_ name: String, mtu: Int? = nil) throws(SystemError) -> Int32 {
    let size = mtu.map { Attribute.number(LinkField.mtu, UInt32($0)) } ?? []
    try socket.request(Request.newLink, [], Self.link(name, flags: UInt32(IFF_UP)) + size)
    guard let index = index(of: name) else { throw SystemError(ENODEV) }
    return index
  }

  /// Deletes a link. A missing link is not an error.
  func deleteLink(_ name: String) throws(SystemError) {
    try request(Request.deleteLink, [], Self.link(name), ignoring: ENODEV)
  }

  func add(_ address: LinkAddress, to link: Int32) throws(SystemError) {
    try socket.request(Request.newAddress, [.create, .replace], Self.encode(address, link))
  }

  /// Adds the address and its subnet route. Unlike `add`, it causes no netlink notification if both already exist.
  func addIfMissing(_ address: LinkAddress, to link: Int32) throws(SystemError) {
    var route = Self.encode(Route(destination: address.subnet, link: link, source: address.address))
    // RTPROT_KERNEL, to match the route that the kernel itself adds for a new address.
    route[5] = 2
    for (type, payload) in [(Request.newAddress, Self.encode(address, link)), (Request.newRoute, route)] {
      try request(type, [.create, .exclusive], payload, ignoring: EEXIST)
    }
  }

  func delete(_ address: LinkAddress, from link: Int32) throws(SystemError) {
    try request(Request.deleteAddress, [], Self.encode(address, link), ignoring: EADDRNOTAVAIL)
  }

  /// Adds a route, replacing any with the same destination and metric.
  func add(_ route: Route) throws(SystemError) {
    try socket.request(Request.newRoute, [.create, .replace], Self.encode(route))
  }

  /// Lists the main table's static routes (the kind that `add` creates) that have no gateway.
  func routes() throws(SystemError) -> Set<Route> {
    let clonedFlag: UInt32 = 0x200
    var routes: Set<Route> = []
    for reply in try socket.request(Request.getRoute, .dump, [UInt8(AF_INET)] + [UInt8](repeating: 0, count: 11)) {
      // The header is a struct rtmsg. Skip cloned routes, which only cache a path MTU.
      let header = Array(reply.prefix(12))
      guard header.count == 12, header[4] == Self.mainTable, header[5] == Self.staticProtocol,
        UInt32(nativeBytes: header[8...]) & clonedFlag == 0
      else { continue }
      let fields = Attribute.byType(reply.dropFirst(12))
      guard let destination = fields[RouteField.destination], fields[RouteField.gateway] == nil else { continue }
      var route = Route(
        destination: IPv4Subnet(address: IPv4Address(bytes: destination), prefixLength: Int(header[1])),
        link: Int32(nativeBytes: fields[RouteField.link] ?? []))
      route.source = fields[RouteField.source].map { IPv4Address(bytes: $0) }
      route.metric = UInt32(nativeBytes: fields[RouteField.priority] ?? [])
      route.mtu = Attribute.byType(fields[RouteField.metrics])[RouteField.mtu].map { Int(UInt32(nativeBytes: $0)) }
      routes.insert(route)
    }
    return routes
  }

  /// Gives the link exactly these routes. It adds before it deletes, so that every destination stays routed.
  /// - Returns: whether a route was missing.
  @discardableResult
  func setRoutes(_ wanted: Set<Route>, of link: Int32) throws(SystemError) -> Bool {
    var present = try routes()
    let missing = wanted.subtracting(present)
    for route in missing { try add(route) }
    // List the routes again. `add` replaced some old routes, and deleting one of those could delete its replacement.
    if !missing.isEmpty { present = try routes() }
    for route in present.subtracting(wanted) where route.link == link {
      try request(Request.deleteRoute, [], Self.encode(route), ignoring: ESRCH)
    }
    return !missing.isEmpty
  }

  func addPermanentNeighbour(_ address: IPv4Address, hardwareAddress: [UInt8], link: Int32) throws(SystemError) {
    // struct ndmsg with NUD_PERMANENT, then NDA_DST and NDA_LLADDR.
    let header: [UInt8] = [UInt8(AF_INET), 0, 0, 0] + link.nativeBytes + UInt16(0x80).nativeBytes + [0, 0]
    try socket.request(
      Request.newNeighbour, [.create, .replace],
      header + Attribute.bytes(1, address.bytes) + Attribute.bytes(2, hardwareAddress))
  }

  /// Makes the kernel send an ARP request for `address`.
  func solicitNeighbour(_ address: IPv4Address, link: Int32) throws(SystemError) {
    // A struct ndmsg with NUD_NONE and NTF_USE, then NDA_DST. `ip neigh` cannot set NTF_USE before iproute2 5.16.
    let header: [UInt8] = [UInt8(AF_INET), 0, 0, 0] + link.nativeBytes + UInt16(0).nativeBytes + [1, 0]
    try socket.request(Request.newNeighbour, [.create, .replace], header + Attribute.bytes(1, address.bytes))
  }

  /// - Parameter code: the error to ignore, because it means that the kernel is already in the wanted state.
  private func request(
    _ type: UInt16, _ flags: NetlinkSocket.Flags, _ payload: [UInt8], ignoring code: Int32
  ) throws(SystemError) {
    do { try socket.request(type, flags, payload) } catch {
      guard error.code == code else { throw error }
    }
  }

  /// Encodes a struct ifinfomsg, followed by the link's name.
  private static func link(_ name: String, flags: UInt32 = 0) -> [UInt8] {
    UInt64(0).nativeBytes + flags.nativeBytes + flags.nativeBytes + Attribute.text(LinkField.name, name)
  }

  /// struct ifaddrmsg, then IFA_ADDRESS and IFA_LOCAL.
  private static func encode(_ address: LinkAddress, _ link: Int32) -> [UInt8] {
    let header: [UInt8] = [UInt8(AF_INET), UInt8(address.prefixLength), 0, 0] + link.nativeBytes
    return header + Attribute.bytes(1, address.address.bytes) + Attribute.bytes(2, address.address.bytes)
  }

  private static func encode(_ route: Route) -> [UInt8] {
    let linkScope: UInt8 = 253
    let unicast: UInt8 = 1
    let onLink: UInt32 = 4
    let isDirect = route.gateway == nil
    // struct rtmsg.
    var bytes = [
      UInt8(AF_INET), UInt8(route.destination.prefixLength), 0, 0, mainTable, staticProtocol, isDirect ? linkScope : 0,
      unicast,
    ]
    bytes += (isDirect ? 0 : onLink).nativeBytes
    bytes +=
      Attribute.bytes(RouteField.destination, route.destination.network.bytes)
      + Attribute.number(RouteField.link, route.link)
    bytes += Attribute.number(RouteField.priority, route.metric)
    if let gateway = route.gateway { bytes += Attribute.bytes(RouteField.gateway, gateway.bytes) }
    if let source = route.source { bytes += Attribute.bytes(RouteField.source, source.bytes) }
    var metrics = route.mtu.map { [Attribute.number(RouteField.mtu, UInt32($0))] } ?? []
    if route.locksMTU { metrics.append(Attribute.number(RouteField.lock, UInt32(1) << RouteField.mtu)) }
    if !metrics.isEmpty { bytes += Attribute.nested(RouteField.metrics, metrics) }
    return bytes
  }
}

/// An address of an interface, with the size of its subnet.
struct LinkAddress: Hashable {
  var address: IPv4Address
  var prefixLength = 32

  var subnet: IPv4Subnet { IPv4Subnet(address: address, prefixLength: prefixLength) }
}

extension RoutingSocket {
  /// Gives the link exactly these IPv4 addresses.
  func setAddresses(_ wanted: Set<LinkAddress>, of name: String, index: Int32) throws(SystemError) {
    let present = Set(HostAddress.interfaces().filter { $0.name == name }.compactMap(\.ipv4))
    for address in present.subtracting(wanted) { try delete(address, from: index) }
    for address in wanted.subtracting(present) { try add(address, to: index) }
  }
}
