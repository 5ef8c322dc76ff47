import ClusterModel
import FoundationEssentials
import NIOCore
import NIOPosix
import NIOSSL
import NIOTLS

/// Finds out why a server's certificate was rejected, which the TLS library does not report.
enum CertificateDiagnosis {
  private static let limit = TimeAmount.seconds(5)

  /// Connects to the server at `url` again, without sending a request, and checks its certificate's dates.
  /// - Parameter server: the words that name the server in the message.
  /// - Returns: the message; nil when the dates are valid, or the certificate cannot be fetched.
  static func words(for url: String, server: String) async -> String? {
    guard let certificate = try? await certificate(of: url) else { return nil }
    let now = Date.now.timeIntervalSince1970
    let (first, last) = (TimeInterval(certificate.notValidBefore), TimeInterval(certificate.notValidAfter))
    if now > last {
      return
        "the certificate of \(server) expired at \(text(last)): renew it there, or set this machine's clock (it is \(text(now)))."
    }
    if now < first {
      return
        "the certificate of \(server) is only valid from \(text(first)) on: set this machine's clock (it is \(text(now)))."
    }
    return nil
  }

  private static func text(_ seconds: TimeInterval) -> String {
    Date(timeIntervalSince1970: seconds).formatted(.iso8601)
  }

  private static func certificate(of url: String) async throws -> NIOSSLCertificate? {
    let (host, port) = ProxySettings.split(Substring(RegistryTransport.authority(of: url)), defaultPort: 443)
    var configuration = TLSConfiguration.makeClientConfiguration()
    configuration.certificateVerification = .none
    let context = try NIOSSLContext(configuration: configuration)
    let serverName = ProxyException.bytes(of: host) == nil ? host : nil
    let promise = MultiThreadedEventLoopGroup.singleton.any().makePromise(of: NIOSSLCertificate?.self)
    let channel: any Channel
    do {
      channel = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup).connectTimeout(limit)
        .channelInitializer { channel in
          channel.eventLoop.makeCompletedFuture {
            try channel.pipeline.syncOperations.addHandlers(
              NIOSSLClientHandler(context: context, serverHostname: serverName), Listener(promise: promise))
          }
        }
        .connect(host: host, port: port).get()
    } catch {
      promise.fail(error)
      throw error
    }
    let timeout = channel.eventLoop.scheduleTask(in: limit) { promise.fail(ChannelError.connectTimeout(limit)) }
    defer {
      timeout.cancel()
      channel.close(promise: nil)
    }
    return try await promise.futureResult.get()
  }

  /// Captures the peer's certificate when the handshake completes.
  private final class Listener: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    private let promise: EventLoopPromise<NIOSSLCertificate?>

    init(promise: EventLoopPromise<NIOSSLCertificate?>) { self.promise = promise }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
      guard case .handshakeCompleted? = event as? TLSUserEvent else { return }
      promise.completeWith(Result { try context.pipeline.syncOperations.nioSSL_peerCertificate() })
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { promise.fail(error) }
    func channelInactive(context: ChannelHandlerContext) { promise.fail(ChannelError.eof) }
  }
}
