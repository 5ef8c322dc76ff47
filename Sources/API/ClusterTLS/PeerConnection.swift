import ClusterModel
import ClusterSecurity
import GRPCSupport
import NIOConcurrencyHelpers
import NIOCore
import X509

/// An accepted connection, with its addresses and the certificates that its peer has presented.
final class PeerConnection: Sendable {
  struct Judgement: Sendable {
    /// The chain in DER, with the peer's own certificate first; empty if it presented none.
    var presented: [[UInt8]] = []
    var verdict = Result<VerifiedCertificate, CertificateRefusal>.failure(.missing)
    /// The roots against which the chain was verified.
    var roots: [Certificate] = []

    /// Whether the cached verification still holds: the roots are unchanged, and the certificate has not expired since.
    func isCurrent(for current: [Certificate], now: Timestamp) -> Bool {
      guard roots == current else { return false }
      guard case .success(let peer) = verdict, peer.expiredAt == nil else { return true }
      return now <= peer.expiresAt
    }
  }

  let channel: any Channel
  let traffic = ConnectionTraffic()
  private let box = NIOLockedValueBox(Judgement())

  init(_ channel: any Channel) { self.channel = channel }

  var judgement: Judgement {
    get { box.withLockedValue { $0 } }
    set { box.withLockedValue { $0 = newValue } }
  }

  /// The peer's IP address, without its port.
  var address: String { channel.remoteAddress?.ipAddress ?? "unknown" }

  var addresses: String { Self.key(Self.text(channel.remoteAddress), Self.text(channel.localAddress)) }

  static func key(_ remote: String, _ local: String) -> String { "\(remote) \(local)" }

  /// The address in gRPC's notation.
  private static func text(_ address: SocketAddress?) -> String {
    switch address {
    case .v4(let ip): "ipv4:\(ip.host):\(address?.port ?? 0)"
    case .v6(let ip): "ipv6:[\(ip.host)]:\(address?.port ?? 0)"
    case .unixDomainSocket, nil: ""
    }
  }
}
