package struct IPv4Address: Hashable, Comparable, Sendable, CustomStringConvertible, Codable {
  package let rawValue: UInt32

  package init(rawValue: UInt32) { self.rawValue = rawValue }

  /// Parses `a.b.c.d`, and returns nil for any other text.
  package init?(_ text: some StringProtocol) {
    // Copy the bytes into an array first. Calls from other modules use the unspecialized generic code, in which
    // splitting `text.utf8` directly is slow.
    let parts = Array(String(text).utf8).split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
    let bytes = parts.compactMap { UInt8(String(decoding: $0, as: UTF8.self)) }
    guard parts.count == 4, bytes.count == 4 else { return nil }
    self.init(bytes: bytes)
  }

  /// - Parameter bytes: four bytes in network order.
  package init(bytes: some Sequence<UInt8>) { rawValue = bytes.reduce(0) { $0 << 8 | UInt32($1) } }

  /// The address's bytes in network order.
  package var bytes: [UInt8] { withUnsafeBytes(of: rawValue.bigEndian, Array.init) }

  package var description: String {
    "\(rawValue >> 24).\(rawValue >> 16 & 255).\(rawValue >> 8 & 255).\(rawValue & 255)"
  }

  package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}
