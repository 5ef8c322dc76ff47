/// An IPv4 subnet such as `10.88.0.0/16`.
package struct IPv4Subnet: Hashable, Sendable, CustomStringConvertible {
  /// The address ranges that must never be assigned to a task.
  static let reserved = ["0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/3"].compactMap { try? IPv4Subnet($0) }

  package let network: IPv4Address
  package let prefixLength: Int

  /// - Throws: `invalidArgument` for anything but `a.b.c.d/n` with n from 0 to 32.
  package init(_ text: String) throws(WarrenError) {
    let parts = text.fields(separator: "/")
    guard parts.count == 2, let address = IPv4Address(parts[0]), let length = Int(parts[1]), (0...32).contains(length)
    else {
      throw WarrenError(.invalidArgument, "'\(text)' is not an IPv4 subnet; write it as 10.88.0.0/16")
    }
    self.init(address: address, prefixLength: length)
  }

  /// The subnet with this prefix length that contains the address.
  package init(address: IPv4Address, prefixLength: Int) {
    self.prefixLength = prefixLength
    network = IPv4Address(rawValue: prefixLength == 0 ? 0 : address.rawValue & (~0 << UInt32(32 - prefixLength)))
  }

  package var count: Int { 1 << (32 - prefixLength) }

  package subscript(offset: Int) -> IPv4Address {
    IPv4Address(rawValue: network.rawValue &+ UInt32(truncatingIfNeeded: offset))
  }

  /// The subnet's first usable address, which belongs to the node itself.
  package var gateway: IPv4Address { self[1] }

  package var description: String { "\(network)/\(prefixLength)" }

  package func contains(_ address: IPv4Address) -> Bool { Self(address: address, prefixLength: prefixLength) == self }

  package func overlaps(_ other: Self) -> Bool { contains(other.network) || other.contains(network) }
}
