import ClusterModel
import Glibc
import Sockets

/// The kernel's WireGuard device, controlled over generic netlink. Format: include/uapi/linux/wireguard.h.
struct KernelWireGuard: WireGuardDevice {
  private typealias Attribute = NetlinkAttribute

  private enum DeviceField {
    static let (name, privateKey, port, peers): (UInt16, UInt16, UInt16, UInt16) = (2, 3, 6, 8)
  }

  private enum PeerField {
    static let (publicKey, flags, endpoint, keepalive): (UInt16, UInt16, UInt16, UInt16) = (1, 3, 4, 5)
    static let (lastHandshake, received, sent, allowedIPs): (UInt16, UInt16, UInt16, UInt16) = (6, 7, 8, 9)
    /// Bits of the `flags` attribute.
    static let (remove, replaceAllowedIPs): (UInt32, UInt32) = (1, 2)
  }

  private enum AllowedField {
    static let (family, address, prefixLength): (UInt16, UInt16, UInt16) = (1, 2, 3)
  }

  /// struct genlmsghdr: command and version.
  private static let (getDevice, setDevice): ([UInt8], [UInt8]) = ([0, 1, 0, 0], [1, 1, 0, 0])

  let implementation = "kernel"
  private let name: String
  private let family: UInt16

  /// - Throws: when the kernel has no WireGuard.
  init(name: String) throws {
    self.name = name
    // Look up the family id: send CTRL_CMD_GETFAMILY with CTRL_ATTR_FAMILY_NAME to GENL_ID_CTRL.
    let reply = try NetlinkSocket(.generic).request(0x10, [], [3, 1, 0, 0] + Attribute.text(2, "wireguard"))
    family = UInt16(nativeBytes: Attribute.byType(reply.first?.dropFirst(4))[1] ?? [])
  }

  func read() throws -> WireGuardState {
    var state = WireGuardState()
    for reply in try NetlinkSocket(.generic).request(
      family, .dump, Self.getDevice + Attribute.text(DeviceField.name, name))
    {
      let device = Attribute.byType(reply.dropFirst(4))
      if let port = device[DeviceField.port] { state.port = UInt16(nativeBytes: port) }
      for fields in Attribute.list(device[DeviceField.peers]).map({ Attribute.byType($0.value) }) {
        // A peer with many addresses continues in the next message.
        if let key = fields[PeerField.publicKey] {
          Self.merge(fields, into: &state.peers[Array(key), default: WireGuardPeer()])
        }
      }
    }
    return state
  }

  func setIdentity(privateKey: [UInt8], port: UInt16?) throws {
    try set(
      Attribute.bytes(DeviceField.privateKey, privateKey) + (port.map { Attribute.number(DeviceField.port, $0) } ?? []))
  }

  func apply(_ changes: [WireGuardChange]) throws {
    for change in changes { try set(Attribute.nested(DeviceField.peers, [Self.encode(change)])) }
  }

  private func set(_ attributes: [UInt8]) throws {
    try NetlinkSocket(.generic).request(
      family, [], Self.setDevice + Attribute.text(DeviceField.name, name) + attributes)
  }

  private static func encode(_ change: WireGuardChange) -> [UInt8] {
    let flags = change.removes ? PeerField.remove : change.allowedIPs == nil ? 0 : PeerField.replaceAllowedIPs
    var fields = [Attribute.bytes(PeerField.publicKey, change.publicKey), Attribute.number(PeerField.flags, flags)]
    if let endpoint = change.endpoint.flatMap({ RawAddress($0) }) {
      fields.append(Attribute.bytes(PeerField.endpoint, endpoint.bytes))
    }
    if let seconds = change.keepaliveSeconds { fields.append(Attribute.number(PeerField.keepalive, seconds)) }
    let allowed = (change.allowedIPs ?? []).map { subnet in
      Attribute.nested(
        0,
        [
          Attribute.number(AllowedField.family, UInt16(AF_INET)),
          Attribute.bytes(AllowedField.address, subnet.network.bytes),
          Attribute.number(AllowedField.prefixLength, UInt8(subnet.prefixLength)),
        ])
    }
    if !allowed.isEmpty { fields.append(Attribute.nested(PeerField.allowedIPs, allowed)) }
    return Attribute.nested(0, fields)
  }

  private static func merge(_ fields: [UInt16: ArraySlice<UInt8>], into peer: inout WireGuardPeer) {
    if let value = fields[PeerField.endpoint] { peer.reading.endpoint = RawAddress(bytes: Array(value)).endpoint }
    if let value = fields[PeerField.received] { peer.reading.receivedBytes = UInt64(nativeBytes: value) }
    if let value = fields[PeerField.sent] { peer.reading.sentBytes = UInt64(nativeBytes: value) }
    if let value = fields[PeerField.keepalive] { peer.keepaliveSeconds = UInt16(nativeBytes: value) }
    if let seconds = fields[PeerField.lastHandshake].map(Int64.init(nativeBytes:)), seconds > 0 {
      peer.lastHandshake = Timestamp(seconds: seconds)
    }
    for allowed in Attribute.list(fields[PeerField.allowedIPs]).map({ Attribute.byType($0.value) }) {
      guard let address = allowed[AllowedField.address], address.count == 4,
        let length = allowed[AllowedField.prefixLength]?.first
      else { continue }
      peer.allowedIPs.insert(IPv4Subnet(address: IPv4Address(bytes: address), prefixLength: Int(length)))
    }
  }
}
