package import AsyncHTTPClient
import NIOCore

extension HTTPClient {
  /// Makes a client that follows no redirects. The caller must shut it down.
  package static func make(through proxy: ProxySettings.Proxy?) -> HTTPClient {
    var configuration = HTTPClient.Configuration(redirectConfiguration: .disallow)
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
