import AsyncHTTPClient
import NIOConcurrencyHelpers

/// The HTTP clients of one pull: one for direct connections, and one for each proxy in use.
final class RegistryConnections: Sendable {
  private let clients = NIOLockedValueBox<[ProxySettings.Proxy?: HTTPClient]>([:])

  func client(through proxy: ProxySettings.Proxy?) -> HTTPClient {
    clients.withLockedValue { clients in
      if let client = clients[proxy] { return client }
      let client = HTTPClient.make(through: proxy)
      clients[proxy] = client
      return client
    }
  }

  func shutdown() async {
    let all = clients.withLockedValue { Array($0.values) }
    for client in all { try? await client.shutdown() }
  }
}
