/// A node's report on whether it holds the floating address, or could take it over.
package struct AddressStatus: Hashable, Sendable {
  package enum State: UInt8, Sendable, CaseIterable {
    case holding = 1
    /// The node takes over the address when the holder falls silent.
    case backup
    case proxyNotReady
    /// None of the node's interfaces is on the address's network.
    case otherNetwork
    case keepalivedMissing
    case failed
    /// The node has released the address, because another node also holds it and VRRP packets do not get through.
    case cutOff
  }

  package var ip: IPv4Address
  package var state: State
  /// The reason for a failure. It may quote keepalived.
  package var detail: String

  package init(ip: IPv4Address, state: State, detail: String = "") {
    self.ip = ip
    self.state = state
    self.detail = detail
  }
}
