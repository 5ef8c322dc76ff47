import ClusterModel
import Dispatch
import Glibc
import Sockets

/// Sends and receives probes over the mesh. It is bound to the WireGuard device, which has checked each sender's
/// address.
final class ProbeSocket {
  private let socket: Socket
  private let source: any DispatchSourceRead

  init(device: String, address: IPv4Address, received: @escaping @Sendable (ProbePacket, _ from: IPv4Address) -> Void)
    throws(SystemError)
  {
    let socket = try Socket(AF_INET, .raw(protocol: Int32(IPPROTO_ICMP)))
    self.socket = socket
    socket.setNonblocking()
    guard setsockopt(socket.descriptor, SOL_SOCKET, SO_BINDTODEVICE, device, socklen_t(device.utf8.count)) == 0 else {
      throw SystemError()
    }
    // IP_PMTUDISC_OMIT: send a full-size probe unfragmented, even if the route's MTU has been lowered.
    socket.set(IP_MTU_DISCOVER, level: Int32(IPPROTO_IP), to: Int32(5))
    try socket.bind(to: RawAddress(address))
    source = DispatchSource.makeReadSource(fileDescriptor: socket.descriptor)
    source.setEventHandler {
      guard let bytes = try? socket.receive(atMost: 1 << 16).bytes, bytes.count > ProbePacket.ipHeaderSize,
        let packet = ProbePacket(bytes.dropFirst(Int(bytes[0] & 15) * 4))
      else { return }
      received(packet, IPv4Address(bytes: bytes[12..<16]))
    }
    // The descriptor must stay open until the dispatch source has been cancelled.
    source.setCancelHandler { withExtendedLifetime(socket) {} }
    source.activate()
  }

  deinit { source.cancel() }

  func send(_ packet: ProbePacket, to address: IPv4Address) { socket.send(packet.bytes, to: RawAddress(address)) }
}
