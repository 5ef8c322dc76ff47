import ClusterModel
import Listeners
import NIOCore
import NIOSSL
import Raft

/// Another member and the connections with it. Used on the transport's event loop only.
final class Peer {
  let id: MemberID
  let address: HostPort
  /// The address to connect to. It is `address`, unless `trySecondPort` found the peer's second port open.
  private(set) var dialAddress: HostPort
  private var isTryingSecondPort = false
  /// Whether the cluster was recovered without this peer. This member connects to such a peer only to tell it so.
  let isFormer: Bool
  let metrics: PeerMetrics
  private(set) var links: [Link] = []
  /// The peer's connections to this member, by purpose. A new connection replaces the previous one of that purpose.
  private var incoming: [Purpose: IncomingConnection] = [:]
  /// The IP address that the member's latest connection came from.
  private(set) var origin: String?
  private var loss = LossDetector()
  /// The connection of the snapshot that is being sent to the member.
  var sending: OutgoingConnection?
  var isSendingSnapshot = false
  /// The task that receives the latest snapshot from the member.
  var receiving: Task<Void, Never>?
  private let lost: () -> Void

  init(_ id: MemberID, _ address: HostPort, isFormer: Bool = false, _ core: TransportCore) {
    self.id = id
    self.address = address
    dialAddress = address
    self.isFormer = isFormer
    metrics = PeerMetrics(id)
    lost = { core.user?.lost(id) }
    links = isFormer ? [Link(.control, self, core)] : [Link(.control, self, core), Link(.bulk, self, core)]
  }

  /// Whether the member's process may have died.
  var isSuspected: Bool { loss.isSuspicious }

  func start() { for link in links { link.hurry() } }

  func drain() { for link in links { link.drain() } }

  func accepted(_ connection: IncomingConnection) {
    loss.connected()
    origin = connection.channel.remoteAddress?.ipAddress
    // A peer reconnects only after abandoning its old connection, so treat that connection as closed by the peer.
    let old = incoming.updateValue(connection, forKey: connection.purpose)
    old?.close(.byPeer)
    for link in links { link.hurry() }
  }

  func ended(_ connection: IncomingConnection, _ end: LossDetector.End) {
    if incoming[connection.purpose] === connection { incoming[connection.purpose] = nil }
    ended(end)
  }

  /// Records the end of an established connection in either direction.
  func ended(_ end: LossDetector.End) {
    tell(loss.ended(end))
    if end == .byPeer { for link in links { link.hurry() } }
  }

  func connected() {
    loss.connected()
    metrics.connected()
  }

  /// Records a failed attempt to connect.
  func failed(answered: Bool) {
    if answered { loss.answered() } else { tell(loss.failed()) }
  }

  /// Probes the peer's second port, which the peer uses after giving its default port to another program. Connection
  /// attempts do not wait for the probe, because a firewall may silently drop packets to the second port.
  func trySecondPort(of ports: OwnPort, on loop: any EventLoop) {
    guard address.port == ports.port, !isTryingSecondPort else { return }
    isTryingSecondPort = true
    let second = HostPort(host: address.host, port: Int(ports.secondPort))
    second.acceptsConnections(on: loop).assumeIsolated().whenSuccess { accepts in
      self.isTryingSecondPort = false
      let before = exchange(&self.dialAddress, with: accepts ? second : self.address)
      if self.dialAddress != before { for link in self.links { link.redial() } }
    }
  }

  private func tell(_ isLost: Bool) {
    guard isLost, !links.isEmpty else { return }
    metrics.lostPeer()
    lost()
  }

  /// Closes the connections on which the member presented a distrusted certificate. The links then reconnect.
  func cut(_ isDistrusted: (NIOSSLCertificate) -> Bool) {
    let shown = { (channel: (any Channel)?) in try? channel?.pipeline.syncOperations.nioSSL_peerCertificate() }
    for connection in links.map(\.connection) + [sending] where shown(connection?.channel).map(isDistrusted) == true {
      connection?.close()
    }
    for connection in incoming.values where shown(connection.channel).map(isDistrusted) == true { connection.close() }
  }

  /// Closes all connections with the member, and does not reconnect.
  func close() {
    let links = links
    self.links = []
    for link in links { link.close() }
    for connection in incoming.values { connection.close() }
    sending?.close()
  }
}
