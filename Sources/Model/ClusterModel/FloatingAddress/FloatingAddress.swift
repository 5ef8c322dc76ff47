/// A virtual IP address on a LAN. At any time, one node with a ready ingress proxy holds it.
package struct FloatingAddress: Hashable, Sendable {
  package var ip: IPv4Address
  /// The LAN, as the nodes reported it when the address was set.
  package var subnet: IPv4Subnet

  package init(ip: IPv4Address, subnet: IPv4Subnet) {
    self.ip = ip
    self.subnet = subnet
  }

  /// - Throws: `invalidArgument` for anything but a unicast IPv4 address.
  package static func parse(_ text: String) throws(WarrenError) -> IPv4Address {
    let what = "floating address \(text.quoted) is not valid"
    let remedy = "give a free address of the nodes' LAN, such as 192.168.1.50"
    if text.count(where: { $0 == ":" }) > 1 { throw .invalid(what, "IPv6 is not supported", remedy) }
    if text.contains("/") { throw .invalid(what, "it has a prefix length", remedy) }
    // Other programs read a leading zero as octal.
    guard let ip = IPv4Address(text), ip.description == text else {
      throw .invalid(what, "it is not an IPv4 address", remedy)
    }
    if let range = IPv4Subnet.reserved.first(where: { $0.contains(ip) }) {
      throw .invalid(what, "it is in the reserved range \(range)", remedy)
    }
    return ip
  }
}
