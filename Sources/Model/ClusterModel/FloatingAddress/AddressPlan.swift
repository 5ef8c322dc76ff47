/// The settings that a node needs to run VRRP for the floating address.
package struct AddressPlan: Hashable, Sendable {
  package var ip: IPv4Address
  /// The other nodes' addresses on the floating address's LAN.
  package var peers: [IPv4Address]

  package init(ip: IPv4Address, peers: [IPv4Address]) {
    self.ip = ip
    self.peers = peers
  }
}
