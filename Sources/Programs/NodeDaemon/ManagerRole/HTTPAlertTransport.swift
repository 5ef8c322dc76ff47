import AsyncHTTPClient
import ClusterModel
import Conditions
import Containerd
import NIOCore
import NIOHTTP1
import NIOSSL
import ProgramSupport

/// Sends alerts through the daemon's proxy, if one is configured. Requests are rare, so no connection is kept.
struct HTTPAlertTransport: AlertTransport {
  private let proxies = ProxySettings { Environment.process[$0] }

  func send(_ message: AlertMessage, to url: AlertURL) async throws {
    if let mail = url.mail { return try await MailSender(server: url.target, mail: mail).send(message) }
    var request = HTTPClientRequest(url: url.target)
    request.headers.add(name: "User-Agent", value: "warren/\(WarrenVersion.current)")
    for (name, value) in message.headers { request.headers.add(name: name, value: value) }
    if let authorization = url.authorization { request.headers.add(name: "Authorization", value: authorization) }
    if let body = message.body {
      request.method = .POST
      request.body = .bytes(ByteBuffer(bytes: body))
    }
    let response = try await execute(request)
    let status = Int(response.status.code)
    guard (200..<300).contains(status) else {
      throw DeliveryError(status: status, retryAfter: response.headers.first(name: "Retry-After"), now: .now)
    }
  }

  /// Checks that the server is reachable. Any HTTP status counts as success, because the probe sends OPTIONS and a
  /// webhook may reject that method.
  func probe(_ url: AlertURL) async throws {
    if let mail = url.mail { return try await MailSender(server: url.target, mail: mail).probe() }
    var request = HTTPClientRequest(url: url.target)
    request.method = .OPTIONS
    _ = try await execute(request)
  }

  /// The body of the response is not read.
  private func execute(_ request: HTTPClientRequest) async throws(DeliveryError) -> HTTPClientResponse {
    let proxy: ProxySettings.Proxy?
    do { proxy = try proxies.proxy(for: request.url) } catch { throw DeliveryError(error.message.withoutFullStop) }
    let client = HTTPClient.make(through: proxy)
    do {
      let response = try await client.execute(request, deadline: .distantFuture)
      try? await client.shutdown()
      return response
    } catch {
      try? await client.shutdown()
      throw DeliveryError(Self.reason(for: error) + (proxy == nil ? "" : " (through the proxy)"))
    }
  }

  /// Describes the error with fixed texts, because a library's message may contain the secret URL.
  private static func reason(for error: any Error) -> String {
    if error is NIOSSLError || error is NIOSSLExtraError || error is BoringSSLError {
      return "the TLS connection failed, or the server's certificate is not trusted"
    }
    return switch error as? HTTPClientError {
    case .proxyAuthenticationRequired?, .invalidProxyResponse?: "the proxy refused the connection"
    case .remoteConnectionClosed?: "the server closed the connection"
    default: "the server cannot be reached"
    }
  }
}
