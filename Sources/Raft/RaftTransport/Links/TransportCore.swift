import ClusterModel
import Logging
import NIOCore
import NIOPosix
import NIOSSL
import Raft

/// The peers and connections of a `NetworkTransport`. Used on its event loop only; other threads pass messages in
/// through `outbox`.
final class TransportCore {
  let loop: any EventLoop
  let configuration: TransportConfiguration
  let outbox: Outbox
  let incidents: Incidents
  weak var user: (any RaftTransportUser)?
  var random = SystemRandomNumberGenerator()
  var peers: [MemberID: Peer] = [:]
  /// All incoming connections, including those whose `Hello` has not arrived.
  var incoming: [ObjectIdentifier: IncomingConnection] = [:]
  /// The running snapshot transfers, in both directions.
  var transfers: [Int: Task<Void, Never>] = [:]
  var transferCount = 0
  var electionHold = ElectionHold()
  private(set) var isStopped = false
  private(set) var clientTLS: NIOSSLContext?
  private(set) var serverTLS: NIOSSLContext?
  private(set) var security: TransportSecurity

  var limits: TransportLimits { configuration.limits }
  var now: Duration { .nanoseconds(Int64(NIODeadline.now().uptimeNanoseconds)) }

  /// - Throws: BoringSSL's error if the certificates cannot be used.
  init(_ configuration: TransportConfiguration, _ loop: any EventLoop, _ outbox: Outbox, _ incidents: Incidents) throws
  {
    self.configuration = configuration
    self.loop = loop
    self.outbox = outbox
    self.incidents = incidents
    security = configuration.security
    if configuration.electionHold == .zero { electionHold.end() }
    try setSecurity(configuration.security)
  }

  /// Sets the certificates for new connections. If a root certificate is no longer trusted, it also closes all existing
  /// connections, so that every peer must authenticate again.
  func setSecurity(_ new: TransportSecurity) throws {
    let old = security
    if case .mutualTLS(let certificates) = new {
      (clientTLS, serverTLS) = (try certificates.context(isServer: false), try certificates.context(isServer: true))
    }
    security = new
    guard case .mutualTLS(let before) = old, case .mutualTLS(let now) = new, !Set(before.roots).isSubset(of: now.roots)
    else { return }
    for peer in peers.values { peer.cut { _ in true } }
  }

  /// Closes each connection whose peer certificate is no longer valid for the member at the other end.
  func cutUntrusted() {
    guard case .mutualTLS(let certificates) = security else { return }
    for peer in peers.values where !peer.isFormer { peer.cut { certificates.member($0) != peer.id } }
  }

  func setPeers(_ addresses: [MemberID: HostPort], former: [MemberID: HostPort]) {
    if isStopped { return }
    let all = former.merging(addresses) { $1 }
    for (id, peer) in peers where all[id] != peer.address || (addresses[id] == nil) != peer.isFormer { remove(peer) }
    for (id, address) in all where id != configuration.member && peers[id] == nil {
      let peer = Peer(id, address, isFormer: addresses[id] == nil, self)
      peers[id] = peer
      peer.start()
    }
  }

  private func remove(_ peer: Peer) {
    peers[peer.id] = nil
    peer.close()
    outbox.remove(peer.id)
  }

  /// Sends the messages in the outbox, and reports those that were dropped.
  func drain() {
    let leftovers = outbox.begin()
    for (member, count) in leftovers.dropped {
      peers[member]?.metrics.dropped(count)
      user?.unreachable(member)
    }
    for message in leftovers.snapshots { sendSnapshot(message) }
    for peer in peers.values { peer.drain() }
  }

  func dropped(_ count: Int, for peer: Peer) {
    guard count > 0 else { return }
    peer.metrics.dropped(count)
    user?.unreachable(peer.id)
  }

  // MARK: Outgoing

  func connection(to peer: Peer, _ purpose: Purpose, limit: Duration, _ callbacks: OutgoingConnection.Callbacks)
    -> OutgoingConnection
  {
    let hello = Hello(
      cluster: configuration.cluster, from: configuration.member, to: peer.id, purpose: purpose,
      address: configuration.advertised, founder: configuration.founder())
    var callbacks = callbacks
    callbacks.superseded = { [configuration] in configuration.superseded(peer.address) }
    return OutgoingConnection(
      hello, security, incidents, toAnyManager: peer.isFormer, limit: limit, loop: loop, callbacks)
  }

  func connect(_ connection: OutgoingConnection, to address: HostPort, limit: Duration) {
    var bootstrap = ClientBootstrap(group: loop).connectTimeout(TimeAmount(limit))
    for option in SocketOption.all(silence: limits.silence) {
      bootstrap = bootstrap.channelOption(option.option, value: option.value)
    }
    // Connect directly to an IP literal, the usual case. Resolving a name needs another thread and more time.
    let literal = try? SocketAddress(ipAddress: address.host, port: address.port)
    let connected = literal.map(bootstrap.connect(to:)) ?? bootstrap.connect(host: address.host, port: address.port)
    connected.assumeIsolated().whenComplete { result in
      switch result {
      case .success(let channel): connection.adopt(channel, self.clientTLS)
      case .failure: connection.fail()
      }
    }
  }

  // MARK: Shutdown

  /// Stops accepting connections and transfers. The future completes once the queued messages are written to sockets.
  func stop() -> EventLoopFuture<Void> {
    if isStopped { return loop.makeSucceededVoidFuture() }
    let leftovers = outbox.begin()
    for message in leftovers.snapshots { sendSnapshot(message) }
    isStopped = true
    return EventLoopFuture.andAllComplete(peers.values.flatMap { $0.links.compactMap { $0.flush() } }, on: loop)
  }

  /// Closes all connections and cancels the snapshot transfers. Returns their tasks, for the caller to await.
  func close() -> [Task<Void, Never>] {
    isStopped = true
    for peer in peers.values { remove(peer) }
    for connection in incoming.values { connection.close() }
    for task in transfers.values { task.cancel() }
    return Array(transfers.values)
  }
}
