/// A `HOST:PORT` pair. The host is a name or an IP address, and an IPv6 address is written in brackets.
package struct HostPort: Sendable, Hashable, CustomStringConvertible {
  /// The host without brackets. For a listener, empty means every address of the machine.
  package var host: String
  package var port: Int

  package init(host: String, port: Int) {
    self.host = host
    self.port = port
  }

  /// Parses `HOST:PORT`, and returns nil for any other text.
  /// - Parameter allowsNoHost: whether `:PORT` is accepted.
  package init?(_ text: String, allowsNoHost: Bool = false) {
    guard text.utf8.count <= 300, let colon = text.lastIndex(of: ":"),
      let port = UInt16(text[text.index(after: colon)...]), port > 0
    else {
      return nil
    }
    var host = text[..<colon]
    if host.hasPrefix("["), host.hasSuffix("]") {
      host = host.dropFirst().dropLast()
      guard host.contains(":"), IPAddressText.isValid(String(host)) else { return nil }
    } else if host.contains(where: { $0 == ":" || $0 == "/" || $0.isWhitespace }) || (host.isEmpty && !allowsNoHost) {
      return nil
    }
    self.init(host: String(host), port: Int(port))
  }

  package var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}
