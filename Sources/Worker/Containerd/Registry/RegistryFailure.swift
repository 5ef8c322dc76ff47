import AsyncHTTPClient
import ClusterModel
import FoundationEssentials
import NIOCore
import NIOHTTP1

/// Why a request to a registry did not work, and whether asking again may help.
struct RegistryFailure: Error {
  var error: WarrenError
  var isTransient: Bool
  var retryAfter: Duration?
  /// Whether part of the response body was already consumed. If so, the client does not move on to the next server, and
  /// the next retry resumes the download.
  var isPartial = false
  /// Whether the connection failed or broke, so that the server said nothing about the image.
  var isUnanswered = false
  /// Whether an outage of the line or of the registry causes such a failure. If the registry has answered before, the
  /// failure is retried even if it is not transient: while the line is down, a router may deny that a name exists.
  var mayBeOutage = false
  /// Whether the server has refused plain HTTP.
  var expectsTLS = false

  /// The connection broke partway through the response.
  static func truncated(_ subject: String, from server: String, _ cause: any Error) -> RegistryFailure {
    let what = cause as? HTTPClientError == .readTimeout ? "went silent" : "broke"
    let message = "the connection to \(server) \(what) before the end of \(subject): check the network and any proxy."
    return RegistryFailure(
      error: WarrenError(.unavailable, message, cause: cause), isTransient: true, isUnanswered: true, mayBeOutage: true)
  }

  /// Makes the failure for a response with an error status.
  /// - Parameters:
  ///   - subject: the requested object, such as `image docker.io/library/nginx:latest`.
  ///   - redirectedTo: the host that answered, if the registry redirected the request to another one.
  static func answered(
    _ status: HTTPResponseStatus, headers: HTTPHeaders, body: [UInt8], endpoint: String, subject: String,
    redirectedTo other: String? = nil
  ) -> RegistryFailure {
    let words = Self.words(in: body) ?? status.reasonPhrase
    let said = "\(Self.server(other ?? endpoint, of: endpoint)) answered \(status.code) for \(subject): \(words)"
    let retryAfter = headers.first(name: "Retry-After").flatMap { Int64($0) }.map {
      Duration.seconds(max(0, min($0, 86400)))
    }
    // This is how Go's HTTP server and nginx answer plain HTTP on a TLS port.
    let expectsTLS = status.code == 400 && String(decoding: body, as: UTF8.self).contains("HTTPS")
    let (code, advice): (WarrenError.Code, String) =
      switch status.code {
      // The registry has accepted the name and the login before it redirected.
      case 403 where other != nil:
        (
          .permissionDenied,
          "A firewall or a filter may block that host, or this machine's address may be refused there."
        )
      case 400 where expectsTLS:
        (
          .failedPrecondition,
          "It expects HTTPS: name its https address in /etc/containerd/certs.d/\(endpoint)/hosts.toml."
        )
      case 407:
        (
          .permissionDenied,
          "The proxy wants a login: give it as http://user:password@host:port, and start warren again."
        )
      // Docker Hub and other registries return the same status for a missing image as for a private one.
      case 401:
        (.unauthenticated, "Check the image's name. If it is private, log in with warren registry login \(endpoint).")
      case 403: (.permissionDenied, "Check the image's name, and that this account may read it.")
      case 404: (.notFound, "Check the image's name and tag.")
      case 429: (.resourceExhausted, "The registry limits how often it may be asked: wait, log in, or use a mirror.")
      case 500...: (.unavailable, "Try again later.")
      default: (.internalError, "Check the image's name and the registry.")
      }
    let transient = [408, 429].contains(status.code) || (status.code >= 500 && status.code != 501)
    return RegistryFailure(
      error: WarrenError(code, "\(said). \(advice)"), isTransient: transient, retryAfter: retryAfter,
      mayBeOutage: (502...504).contains(status.code), expectsTLS: expectsTLS)
  }

  /// Names `host` in a message. A registry's token server and its storage are often other hosts, which a firewall may
  /// treat differently.
  static func server(_ host: String, of registry: String) -> String {
    host == registry ? "the registry \(registry)" : "\(host) (used by the registry \(registry))"
  }

  /// Returns the message in an error response. Token servers put it in `details` or `message`, and registries in
  /// `errors`: https://github.com/opencontainers/distribution-spec/blob/main/spec.md#error-codes
  private static func words(in body: [UInt8]) -> String? {
    struct Body: Decodable {
      struct Entry: Decodable {
        var code: String?
        var message: String?
      }
      var errors: [Entry]?
      var details: String?
      var message: String?
      var error_description: String?
    }
    guard let answer = try? JSONDecoder().decode(Body.self, from: Data(body)) else { return nil }
    let entries = (answer.errors ?? []).map { entry in
      [entry.code, entry.message].compactMap { $0 }.filter { !$0.isEmpty }.joined(separator: ": ")
    }
    let text =
      entries.isEmpty ? answer.details ?? answer.message ?? answer.error_description : entries.joined(separator: "; ")
    return text.flatMap { $0.isEmpty ? nil : String($0.prefix(500)) }
  }
}

extension RegistryFailure {
  /// Makes a permanent failure, which is not retried.
  init(_ code: WarrenError.Code, _ message: String) { self.init(error: WarrenError(code, message), isTransient: false) }
}
