import ClusterModel
import Logging
import NIOCore
import NIOSSL
import Raft

// What others make.
extension TransportCore {
  /// A connection to the listener. When there are too many whose maker has not said who it is, of one source or in all,
  /// the one that came first goes: a member says so at once. Those from an address that a member has, or came from
  /// before, make room for none from elsewhere.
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

  /// Why the connection is not wanted; nil when it is.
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

  /// Whether a manager of this cluster says that this member was given up.
  func isSuperseded(by hello: Hello, _ certificate: NIOSSLCertificate?) -> Bool {
    guard hello.cluster == configuration.cluster, hello.founder > configuration.member.rawValue else { return false }
    guard case .mutualTLS(let certificates) = security else { return true }
    return certificate.map(certificates.isManager) ?? false
  }

  /// - Returns: who made it. `refusal` has found that it is a member.
  func accepted(_ connection: IncomingConnection, from member: MemberID) -> Peer? {
    let peer = peers[member]
    peer?.accepted(connection)
    return peer
  }

  func ended(_ connection: IncomingConnection, _ end: LossDetector.End) {
    incoming[ObjectIdentifier(connection)] = nil
    if let peer = connection.peer, peers[peer.id] === peer { peer.ended(connection, end) }
  }

  /// Whether its sender may send it here, over a connection for that purpose. What is forwarded keeps the member it
  /// came from.
  func isAdmissible(_ message: Message, from sender: MemberID, _ purpose: Purpose) -> Bool {
    guard message.to == configuration.member, Purpose(of: message) == purpose else { return false }
    switch message.kind {
    case .propose, .readIndex, .transferLeader:
      return message.from == sender || message.from == configuration.member || peers[message.from] != nil
    default: return message.from == sender
    }
  }
}
