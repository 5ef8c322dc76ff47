package import AsyncHTTPClient
import NIOCore
import NIOSSL

extension HTTPClient {
  /// Makes a client that follows no redirects. The caller must shut it down.
  package static func make(through proxy: ProxySettings.Proxy?) -> HTTPClient {
    var configuration = HTTPClient.Configuration(redirectConfiguration: .disallow)
    configuration.tlsConfiguration = .closingQuickly
    configuration.timeout = .init(connect: .seconds(10), read: .seconds(30))
    // A retry after an outage or a change of address needs a new connection. HTTP/1.1 closes the connection of a failed
    // request, and idle ones are gone before a read times out. HTTP/2 would keep using its one dead connection.
    configuration.httpVersion = .http1Only
    configuration.connectionPool.idleTimeout = .seconds(10)
    configuration.connectionPool.retryConnectionEstablishment = false
    configuration.decompression = .disabled
    configuration.proxy = proxy.map { proxy in
      .server(
        host: proxy.host, port: proxy.port,
        authorization: proxy.user.map { .basic(username: $0, password: proxy.password ?? "") })
    }
    return HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
  }
}

extension TLSConfiguration {
  /// A closing connection reads and discards data until the server closes too. A server that is sending a layer does
  /// not, so a cancelled download would go on for the default of five seconds.
  static var closingQuickly: TLSConfiguration {
    var configuration = makeClientConfiguration()
    configuration.shutdownTimeout = .milliseconds(50)
    return configuration
  }
}
