/// A service's membership in a network.
package struct NetworkAttachment: Hashable, Sendable, Codable {
  package var name: String
  /// Further names of the service in this network.
  package var aliases: [String]
  /// The fixed address that the service's only task has in this network.
  package var address: IPv4Address?

  package init(name: String, aliases: [String] = [], address: IPv4Address? = nil) {
    self.name = name
    self.aliases = aliases
    self.address = address
  }
}
