/// A node's part in the floating address, as it reports.
package struct AddressStatus: Hashable, Sendable {
  package enum State: UInt8, Sendable, CaseIterable {
    case holding = 1
    /// It takes the address when the holder falls silent.
    case backup
    case proxyNotReady
    /// None of its interfaces is on the address's network.
    case otherNetwork
    case keepalivedMissing
    case failed
    /// It leaves the address to a holder whose VRRP it does not hear.
    case cutOff
  }

  package var ip: IPv4Address
  package var state: State
  /// Why it has failed. It may quote keepalived.
  package var detail: String

  package init(ip: IPv4Address, state: State, detail: String = "") {
    self.ip = ip
    self.state = state
    self.detail = detail
  }
}
