import ClusterModel
import Sockets

/// A node's status message to a peer, sent as the payload of an ICMP echo request (RFC 792) inside the tunnel.
///
/// ICMP needs no extra firewall port. The peer's kernel sends the reply, so a node does not appear dead just because
/// its daemon is stopped. The peer's daemon reads a copy of the request to get the status.
struct MeshProbe: Equatable {
  /// Whether the sender needs to reach the receiver's tasks, and so wants to know which of them are serving.
  var isInterested = false
  /// Whether the receiver should answer at once with a probe of its own.
  var wantsStatus = false
  /// If set, asks the receiver to try a direct path instead of the relay. The value is the number of the attempt.
  var trial: UInt8?
  /// The receiver's endpoint as the sender sees it. Only a relay sets this.
  var yourEndpoint: HostPort?
  /// The sender's endpoint as the relays see it.
  var myEndpoint: HostPort?
  /// The sender's tasks that take connections.
  var serving: Set<IPv4Address> = []
  /// The receiver's tasks that the sender routes connections to.
  var inUse: Set<IPv4Address> = []
  /// The sender's containers. Nil until it has announced them; the probe then ends here, or has zero padding.
  var tasks: PeerTasks?
}

/// An ICMP echo request or reply that carries a probe.
struct ProbePacket: Equatable {
  static let ipHeaderSize = 20
  private static let magic = Array("wrn1".utf8)

  var isReply = false
  var sequence: UInt16
  var probe: MeshProbe
  /// The size to which the IP packet is padded.
  var size = 0

  /// The encoded packet, starting at the ICMP header.
  var bytes: [UInt8] {
    let flags: UInt8 = (probe.isInterested ? 1 : 0) | (probe.wantsStatus ? 2 : 0) | (probe.trial == nil ? 0 : 4)
    // Use ICMP identifier 1. An earlier version may have left a masqueraded conntrack entry for identifier 0, and
    // probes with that identifier would keep the entry alive.
    var bytes: [UInt8] = [isReply ? 0 : 8, 0, 0, 0, 0, 1] + sequence.bigEndian.nativeBytes
    bytes += Self.magic + [flags, probe.trial ?? 0]
    for text in [probe.yourEndpoint, probe.myEndpoint].map({ $0?.description.utf8.prefix(255) ?? ""[...].utf8 }) {
      bytes += [UInt8(text.count)] + text
    }
    bytes += Self.encode(probe.serving) + Self.encode(probe.inUse)
    if let tasks = probe.tasks {
      bytes.append(1)
      bytes += Self.encode(tasks.draining) + Self.encode(Set(tasks.owners.keys))
      for (_, tag) in tasks.owners.sorted(on: \.key) { bytes += tag.bigEndian.nativeBytes }
    }
    bytes += [UInt8](repeating: 0, count: max(0, size - Self.ipHeaderSize - bytes.count))
    bytes.replaceSubrange(2..<4, with: Self.checksum(bytes).bigEndian.nativeBytes)
    return bytes
  }

  /// Encodes a set of addresses as the number of /24 blocks, followed by each block: its first three bytes, the number
  /// of its addresses, and the last byte of each address.
  private static func encode(_ addresses: Set<IPv4Address>) -> [UInt8] {
    let blocks = Dictionary(grouping: addresses.sorted(), by: { $0.rawValue >> 8 }).sorted(on: \.key).prefix(255)
    var bytes = [UInt8(blocks.count)]
    for (_, members) in blocks {
      bytes += members[0].bytes.prefix(3) + [UInt8(clamping: members.count)]
      bytes += members.prefix(255).map { UInt8($0.rawValue & 255) }
    }
    return bytes
  }

  /// The Internet checksum of RFC 1071.
  static func checksum(_ bytes: [UInt8]) -> UInt16 {
    var sum = bytes.enumerated().reduce(0) { $0 + (Int($1.element) << ($1.offset.isMultiple(of: 2) ? 8 : 0)) }
    while sum > 0xffff { sum = sum & 0xffff + sum >> 16 }
    return ~UInt16(sum)
  }
}

extension ProbePacket {
  /// Parses an ICMP message; nil unless it carries a probe.
  init?(_ message: ArraySlice<UInt8>) {
    var rest = message
    func take(_ count: Int?) -> [UInt8]? {
      guard let count, count <= rest.count else { return nil }
      defer { rest = rest.dropFirst(count) }
      return Array(rest.prefix(count))
    }
    func counted() -> [UInt8]? { take(take(1).map { Int($0[0]) }) }
    func addresses() -> Set<IPv4Address>? {
      guard let blocks = take(1)?.first else { return nil }
      var addresses: Set<IPv4Address> = []
      for _ in 0..<blocks {
        guard let prefix = take(3), let ends = counted() else { return nil }
        addresses.formUnion(ends.map { IPv4Address(bytes: prefix + [$0]) })
      }
      return addresses
    }
    func tasks() -> PeerTasks? {
      guard take(1) == [1], let draining = addresses(), let owned = addresses() else { return nil }
      var tasks = PeerTasks(draining: draining)
      for address in owned.sorted() { tasks.owners[address] = take(2).map { UInt16($0[0]) << 8 | UInt16($0[1]) } }
      return tasks
    }
    func endpoint(_ text: [UInt8]) -> HostPort? {
      HostPort(String(decoding: text, as: UTF8.self)).flatMap { IPAddressText.isValid($0.host) ? $0 : nil }
    }
    guard let header = take(8), header[0] == 0 || header[0] == 8, take(4) == Self.magic, let flags = take(2),
      let yours = counted(),
      let mine = counted(), let serving = addresses(), let inUse = addresses()
    else { return nil }
    let probe = MeshProbe(
      isInterested: flags[0] & 1 != 0, wantsStatus: flags[0] & 2 != 0, trial: flags[0] & 4 != 0 ? flags[1] : nil,
      yourEndpoint: endpoint(yours), myEndpoint: endpoint(mine), serving: serving, inUse: inUse, tasks: tasks())
    self.init(
      isReply: header[0] == 0, sequence: UInt16(header[6]) << 8 | UInt16(header[7]), probe: probe,
      size: Self.ipHeaderSize + message.count)
  }
}
