import ClusterModel

/// The two implementations of WireGuard: the kernel's, and wireguard-go. Calls block.
protocol WireGuardDevice: Sendable {
  /// The implementation's name, for logs.
  var implementation: String { get }
  func read() throws -> WireGuardState
  /// Sets the private key and the listening port. A nil `port` keeps the current one.
  func setIdentity(privateKey: [UInt8], port: UInt16?) throws
  func apply(_ changes: [WireGuardChange]) throws
}

struct WireGuardState {
  var port: UInt16 = 0
  /// The peers by public key.
  var peers: [[UInt8]: WireGuardPeer] = [:]
}

struct WireGuardPeer {
  var reading = PeerPath.Reading()
  var allowedIPs: Set<IPv4Subnet> = []
  var keepaliveSeconds: UInt16 = 0
  var lastHandshake: Timestamp?
}

/// A change to one WireGuard peer. A missing peer is added. A nil field leaves that setting unchanged.
struct WireGuardChange {
  var publicKey: [UInt8]
  var removes = false
  var endpoint: HostPort?
  var allowedIPs: Set<IPv4Subnet>?
  var keepaliveSeconds: UInt16?
}
