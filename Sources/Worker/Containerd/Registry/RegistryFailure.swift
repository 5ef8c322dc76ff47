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
  /// Whether the server's TLS certificate was rejected.
  var isDistrust = false
  /// Whether the connection failed or broke, so that the server said nothing about the image.
  var isUnanswered = false

  /// The server could not be reached or the connection broke.
  static func unreachable(_ endpoint: String, _ cause: any Error) -> RegistryFailure {
    RegistryFailure(
      error: WarrenError(
        .unavailable, "cannot reach the registry \(endpoint): check the name, the network and any proxy or mirror.",
        cause: cause),
      isTransient: true, isUnanswered: true)
  }

  /// The connection broke partway through the response.
  static func truncated(_ subject: String, endpoint: String, _ cause: any Error) -> RegistryFailure {
    let message =
      "the connection to the registry \(endpoint) broke before the end of \(subject): check the registry and any proxy."
    return RegistryFailure(
      error: WarrenError(.unavailable, message, cause: cause), isTransient: true, isUnanswered: true)
  }

  /// Makes the failure for a response with an error status.
  /// - Parameter subject: the requested object, such as `image docker.io/library/nginx:latest`.
  static func answered(
    _ status: HTTPResponseStatus, headers: HTTPHeaders, body: [UInt8], endpoint: String, subject: String
  ) -> RegistryFailure {
    let words = Self.words(in: body) ?? status.reasonPhrase
    let said = "the registry \(endpoint) answered \(status.code) for \(subject): \(words)"
    let retryAfter = headers.first(name: "Retry-After").flatMap { Int64($0) }.map {
      Duration.seconds(max(0, min($0, 86400)))
    }
    let (code, advice): (WarrenError.Code, String) =
      switch status.code {
      // Docker Hub and other registries return the same status for a missing image as for a private one.
      case 401:
        (.unauthenticated, "Check the image's name. If it is private, log in with warren registry login \(endpoint).")
      case 403: (.permissionDenied, "Check the image's name, and that this account may read it.")
      case 404: (.notFound, "Check the image's name and tag.")
      case 429: (.resourceExhausted, "The registry limits how often it may be asked: wait, log in, or use a mirror.")
      case 500...: (.unavailable, "Try again later.")
      default: (.internalError, "Check the image's name and the registry.")
      }
    let transient = status.code == 429 || status.code == 408 || (status.code >= 500 && status.code != 501)
    return RegistryFailure(
      error: WarrenError(code, "\(said). \(advice)"), isTransient: transient, retryAfter: retryAfter)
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
