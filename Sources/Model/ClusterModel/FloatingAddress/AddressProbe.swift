/// What a node finds out about an address that is to become the floating address.
package struct AddressProbe: Hashable, Sendable {
  /// The node's LAN that contains it.
  package var subnet: IPv4Subnet?
  /// The MAC address that answers ARP for it; empty when none does.
  package var answeredBy = ""
  /// It is one of the node's own addresses.
  package var isLocal = false
  /// The node still holds it as this cluster's floating address.
  package var isHeld = false
  package var hasKeepalived = false

  package init() {}
}
