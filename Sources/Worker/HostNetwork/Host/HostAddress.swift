import ClusterModel
import Glibc
import Sockets

/// The IPv4 addresses that programs of this machine can listen on.
enum HostAddress {
  /// Whether a server could listen on the address. An IPv4 address is tested by binding to it, so all of 127.0.0.0/8
  /// passes. Every IPv4 address passes if `ip_nonlocal_bind` is set, which is common with floating addresses.
  static func canListen(on text: String) -> Bool {
    if let wanted = ipv6Bytes(text) { return interfaces().contains { ipv6Bytes($0.address) == wanted } }
    var address = [UInt8](repeating: 0, count: 4)
    guard inet_pton(AF_INET, text, &address) == 1 else { return false }
    // If no socket can be made, assume that the address is usable.
    guard let socket = try? Socket(AF_INET, .stream) else { return true }
    do { try socket.bind(to: RawAddress(IPv4Address(bytes: address))) } catch { return error.code != EADDRNOTAVAIL }
    return true
  }

  static func isIPv6Loopback(_ text: String) -> Bool { ipv6Bytes(text) == ipv6Bytes("::1") }

  private static func ipv6Bytes(_ text: String) -> [UInt8]? {
    var bytes = [UInt8](repeating: 0, count: 16)
    return inet_pton(AF_INET6, text, &bytes) == 1 ? bytes : nil
  }

  /// The IPv4 addresses of all interfaces, in the kernel's order.
  static func all() -> [String] { interfaces().filter { $0.ipv4 != nil }.map(\.address) }

  struct Interface {
    var name: String
    /// The IPv4 or IPv6 address as text.
    var address: String
    var ipv4: LinkAddress?
  }

  /// One entry for each IP address of this machine.
  static func interfaces() -> [Interface] {
    var first: UnsafeMutablePointer<ifaddrs>?
    guard getifaddrs(&first) == 0 else { return [] }
    defer { freeifaddrs(first) }
    func host(_ pointer: UnsafeMutablePointer<sockaddr>?) -> String? {
      guard let pointer else { return nil }
      let size =
        pointer.pointee.sa_family == sa_family_t(AF_INET6)
        ? MemoryLayout<sockaddr_in6>.size : MemoryLayout<sockaddr>.size
      return RawAddress(bytes: Array(UnsafeRawBufferPointer(start: pointer, count: size))).endpoint?.host
    }
    return sequence(first: first) { $0?.pointee.ifa_next }.compactMap { entry in
      guard let entry = entry?.pointee, let address = host(entry.ifa_addr) else { return nil }
      let prefixLength = host(entry.ifa_netmask).flatMap { IPv4Address($0) }?.rawValue.nonzeroBitCount ?? 32
      return Interface(
        name: String(cString: entry.ifa_name), address: address,
        ipv4: IPv4Address(address).map { LinkAddress(address: $0, prefixLength: prefixLength) })
    }
  }
}
