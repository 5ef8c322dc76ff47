import ClusterModel
import Glibc
import Sockets

/// A forged TCP ACK that makes an idle endpoint discover whether its connection still exists.
///
/// The node cannot forge a reset, because it does not know the sequence number. But an endpoint answers any segment
/// outside its window with an ACK to its peer (RFC 9293, 3.10.7.4). A live peer ignores that ACK. A peer that has lost
/// the connection replies with a valid reset.
enum TickleACK {
  /// Exempts tickle ACKs from connection tracking, which would take them for new connections and change their ports.
  static let rule = "tcp flags == ack tcp sequence 0 tcp ackseq 0 notrack"

  /// Sends a tickle ACK to each `source`. The packet appears to come from the matching `destination`.
  static func send(to directions: [TrackedFlow.Direction]) throws(SystemError) {
    let socket = try Socket(AF_INET, .raw(protocol: Int32(IPPROTO_RAW)))
    socket.set(SO_SNDBUFFORCE, to: Int32(16 << 20))
    for direction in directions { socket.send(packet(to: direction), to: RawAddress(direction.source)) }
  }

  private static func packet(to direction: TrackedFlow.Direction) -> [UInt8] {
    let tcp = UInt8(IPPROTO_TCP)
    let addresses = direction.destination.bytes + direction.source.bytes
    var segment = direction.destinationPort.bigEndian.nativeBytes + direction.sourcePort.bigEndian.nativeBytes
    // The sequence and acknowledgement numbers, then the header's length, the ACK flag and the window.
    segment += [UInt8](repeating: 0, count: 8) + [0x50, 0x10, 4, 0]
    let pseudoHeader: [UInt8] = addresses + [0, tcp, 0, 20]
    segment += ProbePacket.checksum(pseudoHeader + segment).bigEndian.nativeBytes + [0, 0]
    // The kernel fills in the id and the checksum.
    let header: [UInt8] = [0x45, 0, 0, 40, 0, 0, 0, 0, 64, tcp, 0, 0]
    return header + addresses + segment
  }
}
