import ClusterModel
import NIOCore

/// A network of IPv4 or IPv6 clients.
package struct ClientRange: Hashable, Sendable {
  /// The range as CIDR.
  package let text: String
  private let bytes: [UInt8]
  private let length: Int

  /// - Parameter text: an address, with or without the length of a prefix.
  package init?(_ text: String) {
    let parts = text.split(separator: "/").map(String.init)
    guard let address = parts.first.flatMap({ try? SocketAddress(ipAddress: $0, port: 0) }) else { return nil }
    bytes = Self.bytes(of: address)
    length = min(parts.dropFirst().first.flatMap { Int($0) } ?? 128, bytes.count * 8)
    self.text = "\(parts[0])/\(length)"
  }

  /// `PrivateClients`, and the /64 of each IPv6 address of this machine.
  package static func privateHere() -> [ClientRange] {
    let own = ((try? System.enumerateDevices()) ?? []).compactMap(\.address).filter { $0.protocol == .inet6 }
    let fixed = (PrivateClients.ipv4 + PrivateClients.ipv6).compactMap(ClientRange.init)
    let prefixes = own.filter { address in !fixed.contains { $0.contains(address) } }.compactMap(\.ipAddress)
    return fixed + Set(prefixes.map(IPAddressText.source)).sorted().compactMap(ClientRange.init)
  }

  func contains(_ address: SocketAddress) -> Bool {
    let other = Self.bytes(of: address)
    guard other.count == bytes.count else { return false }
    return (0..<length).allSatisfy { (bit: Int) in
      let difference: UInt8 = bytes[bit / 8] ^ other[bit / 8]
      return difference.leadingZeroBitCount > bit % 8
    }
  }

  /// A regular expression for the usual text of the range's addresses. It may miss another spelling, but matches no
  /// other address.
  package var pattern: String {
    let isIPv6 = bytes.count == 16
    if length == bytes.count * 8 { return text.prefix { $0 != "/" }.lowercased().replacing(".", with: "[.]") }
    if length == 0 { return isIPv6 ? "[0-9a-f:]+" : "[0-9.]+" }
    let width = isIPv6 ? 16 : 8
    let groups = stride(from: 0, to: length, by: width).map { (start: Int) -> String in
      let first = Int(bytes[start / 8])
      let value: Int = isIPv6 ? first * 256 + Int(bytes[start / 8 + 1]) : first
      let count: Int = 1 << max(0, start + width - length)
      let lowest: Int = value - value % count
      let values = (lowest..<lowest + count).map { String($0, radix: isIPv6 ? 16 : 10) }
      // The zeros at the end of a /64 are usually left out.
      let isOmitted = isIPv6 && start == 48 && value < count
      return "(\(values.joined(separator: "|"))\(isOmitted ? "|" : ""))"
    }
    return groups.joined(separator: isIPv6 ? ":" : "[.]") + (isIPv6 ? "(:[0-9a-f:]*)" : "([.][0-9]+)*")
  }

  private static func bytes(of address: SocketAddress) -> [UInt8] {
    switch address {
    case .v4(let address): withUnsafeBytes(of: address.address.sin_addr) { Array($0) }
    case .v6(let address): withUnsafeBytes(of: address.address.sin6_addr) { Array($0) }
    case .unixDomainSocket: []
    }
  }
}
