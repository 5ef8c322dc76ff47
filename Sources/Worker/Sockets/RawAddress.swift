package import ClusterModel
import Glibc

/// The bytes of a `struct sockaddr`. Layouts: ip(7), ipv6(7), unix(7).
package struct RawAddress: Hashable, Sendable {
  package let bytes: [UInt8]

  package init(bytes: [UInt8]) { self.bytes = bytes }

  package init(_ address: IPv4Address, port: UInt16 = 0) {
    bytes = UInt16(AF_INET).nativeBytes + port.bigEndian.nativeBytes + address.bytes + [UInt8](repeating: 0, count: 8)
  }

  /// Nil unless the host is an IP address. An IPv6 address may name its interface after a `%`.
  package init?(_ endpoint: HostPort) {
    let port = UInt16(clamping: endpoint.port)
    if let address = IPv4Address(endpoint.host) {
      self.init(address, port: port)
      return
    }
    let parts = endpoint.host.split(separator: "%").map(String.init)
    var address = [UInt8](repeating: 0, count: 16)
    guard let host = parts.first, inet_pton(AF_INET6, host, &address) == 1 else { return nil }
    let scope: UInt32 = parts.count > 1 ? if_nametoindex(parts[1]) : 0
    self.init(
      bytes: UInt16(AF_INET6).nativeBytes + port.bigEndian.nativeBytes + UInt32(0).nativeBytes + address
        + scope.nativeBytes)
  }

  package init(path: String) { bytes = UInt16(AF_UNIX).nativeBytes + Array(path.utf8) + [0] }

  package var family: Int32 { Int32(UInt16(nativeBytes: bytes[...])) }

  /// The host and port; nil unless this is an IPv4 or IPv6 address.
  package var endpoint: HostPort? {
    let port = Int(UInt16(bigEndian: UInt16(nativeBytes: bytes.dropFirst(2))))
    if family == AF_INET, bytes.count >= 8 {
      return HostPort(host: IPv4Address(bytes: bytes[4..<8]).description, port: port)
    }
    var text = [CChar](repeating: 0, count: Int(INET6_ADDRSTRLEN))
    guard family == AF_INET6, bytes.count >= 24,
      inet_ntop(AF_INET6, Array(bytes[8..<24]), &text, socklen_t(text.count)) != nil
    else { return nil }
    return HostPort(host: String(nulTerminated: text), port: port)
  }

  func withPointer<Result>(_ body: (UnsafePointer<sockaddr>?, socklen_t) -> Result) -> Result {
    bytes.withUnsafeBytes { body($0.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count)) }
  }
}

extension FixedWidthInteger where Self: BitwiseCopyable {
  /// The number's bytes in this machine's byte order.
  package var nativeBytes: [UInt8] { withUnsafeBytes(of: self, Array.init) }

  /// Reads a number from the first bytes, in this machine's byte order; 0 when there are too few.
  package init(nativeBytes bytes: ArraySlice<UInt8>) {
    self = bytes.count < MemoryLayout<Self>.size ? 0 : bytes.withUnsafeBytes { $0.loadUnaligned(as: Self.self) }
  }
}
