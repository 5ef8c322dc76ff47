package import ClusterModel
package import NIOCore
import NIOPosix

extension HostPort {
  /// Whether a TCP connection can be made within two seconds. Nothing is sent.
  package func acceptsConnections(on loop: any EventLoop) -> EventLoopFuture<Bool> {
    let bootstrap = ClientBootstrap(group: loop).connectTimeout(.seconds(2))
    let literal = try? SocketAddress(ipAddress: host, port: port)
    let connected = literal.map(bootstrap.connect(to:)) ?? bootstrap.connect(host: host, port: port)
    connected.whenSuccess { $0.close(promise: nil) }
    return connected.map { _ in true }.recover { _ in false }
  }

  package func acceptsConnections() async -> Bool {
    (try? await acceptsConnections(on: MultiThreadedEventLoopGroup.singleton.any()).get()) ?? false
  }
}
