/// A port that a container exposes, written as `80/tcp` or `80`.
package struct ExposedPort: Hashable, CustomStringConvertible {
  package static let mostOfImage = 32

  package let number: UInt16
  package let transport: String

  package init(number: UInt16, transport: PublishedPort.TransportProtocol) {
    (self.number, self.transport) = (number, "\(transport)")
  }

  package init?(_ text: String) {
    let parts = text.fields(separator: "/")
    guard text.utf8.count <= 9, let number = UInt16(parts[0]),
      parts.count == 1 || parts.dropFirst() == ["tcp"] || parts.dropFirst() == ["udp"]
    else { return nil }
    self.init(number: number, transport: parts.last == "udp" ? .udp : .tcp)
  }

  package var description: String { "\(number)/\(transport)" }
}
