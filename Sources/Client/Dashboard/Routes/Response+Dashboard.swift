import ClusterModel
import HTTPServing
import HTTPTypes
import HummingbirdCore
import NIOCore

extension Response {
  private static let policy = [
    "default-src 'none'", "script-src 'self'", "style-src 'self'", "img-src 'self'", "connect-src 'self'",
    "manifest-src 'self'", "base-uri 'none'", "form-action 'none'", "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ].joined(separator: "; ")

  static var notFound: Response { .text(.notFound, "There is no such page.") }

  static func text(_ status: HTTPResponse.Status, _ text: String) -> Response {
    Response(status, type: "text/plain; charset=utf-8", text: text + "\n")
  }

  static func failure(_ error: any Error) -> Response {
    let status: HTTPResponse.Status =
      switch (error as? WarrenError)?.code {
      case .unauthenticated: .unauthorized
      case .permissionDenied: .forbidden
      case .unavailable, .deadlineExceeded: .serviceUnavailable
      default: .conflict
      }
    return .text(status, WarrenError.message(of: error))
  }

  static func asset(named name: Substring, for request: HTTPRequest) -> Response {
    guard let asset = DashboardAsset(named: String(name)) else { return .notFound }
    guard [.get, .head].contains(request.method) else { return .text(.methodNotAllowed, "This path needs GET.") }
    let body = ResponseBody(byteBuffer: ByteBuffer(bytes: asset.bytes))
    return Response(status: .ok, headers: [.contentType: asset.type], body: body)
  }

  /// The response with added security headers, which block other origins and injected markup.
  var hardened: Response {
    var response = self
    response.headers[.contentSecurityPolicy] = Self.policy
    response.headers[.xContentTypeOptions] = "nosniff"
    response.headers[.crossOriginResourcePolicy] = "same-origin"
    response.headers[.cacheControl] = "no-store"
    return response
  }
}
