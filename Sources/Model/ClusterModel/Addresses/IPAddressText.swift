/// Validates IP addresses in text form, and groups them by source for per-client limits.
package enum IPAddressText {
  package static func isValid(_ text: String) -> Bool { isIPv4(text) || isIPv6(text) }

  /// Returns the key that identifies a client for per-client limits. The key of an IPv4 or IPv4-mapped address is the
  /// IPv4 address. The key of an IPv6 address is its /64 prefix, because one host can use any address in that range.
  /// - Parameter address: an address as the kernel formats it. Any other text is returned unchanged.
  package static func source(of address: String) -> String {
    let parts = address.fields(separator: ":")
    guard parts.count > 2, let last = parts.last else { return address }
    if address.hasPrefix("::ffff:"), isIPv4(String(last)) { return String(last) }
    var groups = parts.filter { !$0.isEmpty }
    // Expand `::` to the groups of zeros that it abbreviates.
    let gap = parts.firstIndex(of: "") ?? groups.count
    groups.insert(contentsOf: repeatElement("0", count: max(0, 8 - groups.count)), at: gap)
    return "\(groups.prefix(4).joined(separator: ":"))::/64"
  }

  private static func isIPv4(_ text: String) -> Bool { IPv4Address(text)?.description == text }

  /// Whether the text is an IPv6 address (RFC 4291 section 2.2): eight groups, where `::` may replace one run of zero
  /// groups, and the last 32 bits may be written as IPv4. A zone suffix is not accepted.
  private static func isIPv6(_ text: String) -> Bool {
    guard text.contains(":") else { return false }
    var halves = [text[...]]
    if let gap = text.indices.dropLast().first(where: { text[$0...].hasPrefix("::") }) {
      halves = [text[..<gap], text[text.index(gap, offsetBy: 2)...]]
    }
    let counts = halves.enumerated().map { index, half in groups(half, mayEndInIPv4: index == halves.count - 1) }
    guard counts.allSatisfy({ $0 != nil }) else { return false }
    let total = counts.reduce(0) { $0 + ($1 ?? 0) }
    return halves.count == 2 ? total <= 7 : total == 8
  }

  /// How many 16-bit groups the text stands for; nil when it is malformed.
  private static func groups(_ text: Substring, mayEndInIPv4: Bool) -> Int? {
    if text.isEmpty { return 0 }
    let parts = text.fields(separator: ":")
    var count = 0
    for (index, part) in parts.enumerated() {
      if mayEndInIPv4, index == parts.count - 1, isIPv4(String(part)) {
        count += 2
      } else if (1...4).contains(part.utf8.count), part.allSatisfy(\.isHexDigit), part.allSatisfy(\.isASCII) {
        count += 1
      } else {
        return nil
      }
    }
    return count
  }
}
