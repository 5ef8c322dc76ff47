import ClusterModel
import Logging
import NIOCore
import NIOSSL
import Raft

// Accepting and authenticating incoming connections.
extension TransportCore {
  /// Sets up a newly accepted connection. Connections that have not sent their `Hello` yet are limited per source and
  /// in total. At a limit the oldest is closed, because a real member sends its `Hello` at once. The total limit does
  /// not apply to members' known addresses, so a flood from other addresses cannot evict a member's connection.
  func accept(_ channel: any Channel) throws {
    if isStopped { return channel.close(promise: nil) }
    let address = channel.remoteAddress?.ipAddress ?? ""
    let source = isOfMember(address) ? address : IPAddressText.source(of: address)
    let strangers = incoming.values.filter { $0.peer == nil }
    let neighbours = strangers.filter { $0.source == source }
    let others = isOfMember(address) ? [] : strangers.filter { !isOfMember($0.source) }
    let crowd =
      neighbours.count >= limits.strangersOfOneSource ? neighbours : others.count >= limits.strangers ? others : []
    if let oldest = crowd.min(by: { $0.since < $1.since }) {
      let from = oldest.channel.remoteAddress?.description ?? ""
      incidents.report(.refused, ["address": "\(from)", "reason": "too many connections wait for a handshake"])
      oldest.close()
    }
    if let serverTLS { try channel.pipeline.syncOperations.addHandler(NIOSSLServerHandler(context: serverTLS)) }
    let connection = IncomingConnection(self, channel, of: source)
    try channel.pipeline.syncOperations.addHandler(connection)
    incoming[ObjectIdentifier(connection)] = connection
  }

  private func isOfMember(_ address: String) -> Bool {
    peers.values.contains { $0.origin == address || $0.address.host == address }
  }

  /// Returns the reason to refuse a connection; nil to accept it.
  func refusal(of hello: Hello, _ certificate: NIOSSLCertificate?) -> Refusal? {
    if hello.version != Hello.currentVersion { return .version }
    if hello.cluster != configuration.cluster { return .cluster }
    if hello.from.rawValue < configuration.founder() { return .superseded }
    if hello.to != configuration.member { return .receiver }
    if peers[hello.from] == nil { return .sender }
    if case .mutualTLS(let certificates) = security {
      guard let certificate, certificates.member(certificate) == hello.from else { return .certificate }
    }
    return nil
  }

  /// Returns whether `hello` shows that the cluster was recovered without this member. That requires a sender that is a
  /// manager of this cluster, and whose Raft group was founded by a member with a higher ID than this member.
  func isSuperseded(by hello: Hello, _ certificate: NIOSSLCertificate?) -> Bool {
    guard hello.cluster == configuration.cluster, hello.founder > configuration.member.rawValue else { return false }
    guard case .mutualTLS(let certificates) = security else { return true }
    return certificate.map(certificates.isManager) ?? false
  }

  /// Registers an accepted connection and returns its peer. `refusal` has already checked that the sender is a member.
  func accepted(_ connection: IncomingConnection, from member: MemberID) -> Peer? {
    let peer = peers[member]
    peer?.accepted(connection)
    return peer
  }

  func ended(_ connection: IncomingConnection, _ end: LossDetector.End) {
    incoming[ObjectIdentifier(connection)] = nil
    if let peer = connection.peer, peers[peer.id] === peer { peer.ended(connection, end) }
  }

  /// Whether `sender` may send this message to this member over a connection for `purpose`. A forwarded request keeps
  /// its original sender, so its `from` may be any member.
  func isAdmissible(_ message: Message, from sender: MemberID, _ purpose: Purpose) -> Bool {
    guard message.to == configuration.member, Purpose(of: message) == purpose else { return false }
    switch message.kind {
    case .propose, .readIndex, .transferLeader:
      return message.from == sender || message.from == configuration.member || peers[message.from] != nil
    default: return message.from == sender
    }
  }
}
