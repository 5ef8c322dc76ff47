import ClusterModel
import Listeners
import NIOCore
import NIOSSL
import Raft

/// Another member and the connections with it. Used on the transport's event loop only.
final class Peer {
  let id: MemberID
  let address: HostPort
  /// `address`, or its second port after an attempt has failed.
  private(set) var dialAddress: HostPort
  private var isTryingSecondPort = false
  /// Of an earlier group: it is told that it was given up, and nothing else.
  let isFormer: Bool
  let metrics: PeerMetrics
  private(set) var links: [Link] = []
  /// What it made, by purpose. The newest counts.
  private var incoming: [Purpose: IncomingConnection] = [:]
  /// The address that the last one came from.
  private(set) var origin: String?
  private var loss = LossDetector()
  /// The connection of a snapshot on its way there.
  var sending: OutgoingConnection?
  var isSendingSnapshot = false
  /// As its last `Hello` said.
  var takesStatus = false
  /// The last transfer from there.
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

  /// Whether its process may be gone.
  var isSuspected: Bool { loss.isSuspicious }

  func start() { for link in links { link.hurry() } }

  func drain() { for link in links { link.drain() } }

  func accepted(_ connection: IncomingConnection) {
    loss.connected()
    origin = connection.channel.remoteAddress?.ipAddress
    // It made this one because it has given up the other.
    let old = incoming.updateValue(connection, forKey: connection.purpose)
    old?.close(.byPeer)
    for link in links { link.hurry() }
  }

  func ended(_ connection: IncomingConnection, _ end: LossDetector.End) {
    if incoming[connection.purpose] === connection { incoming[connection.purpose] = nil }
    ended(end)
  }

  /// A connection, whichever side made it.
  func ended(_ end: LossDetector.End) {
    tell(loss.ended(end))
    if end == .byPeer { for link in links { link.hurry() } }
  }

  func connected() {
    loss.connected()
    metrics.connected()
  }

  /// An attempt to connect was in vain.
  func failed(answered: Bool) {
    if answered { loss.answered() } else { tell(loss.failed()) }
  }

  /// The member may have yielded its port. The links do not wait for the answer, because a firewall may drop what is
  /// sent to the second port.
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

  /// Ends the connections over which it showed such a certificate. Links make theirs anew.
  func cut(_ isDistrusted: (NIOSSLCertificate) -> Bool) {
    let shown = { (channel: (any Channel)?) in try? channel?.pipeline.syncOperations.nioSSL_peerCertificate() }
    for connection in links.map(\.connection) + [sending] where shown(connection?.channel).map(isDistrusted) == true {
      connection?.close()
    }
    for connection in incoming.values where shown(connection.channel).map(isDistrusted) == true { connection.close() }
  }

  /// Ends all connections with it, for ever.
  func close() {
    let links = links
    self.links = []
    for link in links { link.close() }
    for connection in incoming.values { connection.close() }
    sending?.close()
  }
}
