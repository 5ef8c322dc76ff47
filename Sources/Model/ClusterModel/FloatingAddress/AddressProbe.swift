/// The result of a node's probe of an address that is about to become the floating address.
package struct AddressProbe: Hashable, Sendable {
  /// The node's LAN that contains the address. Nil if none does.
  package var subnet: IPv4Subnet?
  /// The MAC address that answers ARP requests for the address. Empty if none does.
  package var answeredBy = ""
  /// Whether the address is on one of the node's own interfaces.
  package var isLocal = false
  /// Whether the node still holds the address as this cluster's floating address.
  package var isHeld = false
  package var hasKeepalived = false

  package init() {}
}
