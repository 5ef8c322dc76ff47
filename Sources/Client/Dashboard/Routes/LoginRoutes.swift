import ClusterModel
import HTTPTypes
import HummingbirdCore

/// The routes of the dashboard that managers serve. The assets are public, and everything else needs a credential.
///
/// The credential is in a header, which only the page's own scripts set. A cookie would also go to the applications on
/// the host's other ports, and with requests that other sites make. Since no cookie is used, `Host` and `Origin` need
/// no check, and a proxy may rewrite them.
struct LoginRoutes: Sendable {
  /// The header with the credential. It is not `Authorization`, which a reverse proxy may need for its own password.
  private static let credentialHeader = HTTPField.Name("Warren-Login")
  /// https://www.w3.org/TR/fetch-metadata/#sec-fetch-site-header
  private static let siteHeader = HTTPField.Name("Sec-Fetch-Site")

  let logins: BrowserLogins

  func respond(to request: HTTPRequest) async -> Response {
    do { return try await route(request).hardened } catch { return Response.failure(error).hardened }
  }

  private func route(_ request: HTTPRequest) async throws -> Response {
    let path = Array(URI(request.path ?? "").path.fields(separator: "/").dropFirst())
    if path.count < 2 { return .asset(named: path.first ?? "", for: request) }
    guard Self.siteHeader.flatMap({ request.headerFields[$0] }) ?? "same-origin" == "same-origin" else {
      return .text(.forbidden, "Only the dashboard's own page may make this request.")
    }
    let credential = Self.credentialHeader.flatMap { request.headerFields[$0] } ?? ""
    guard path[0] == "session" else {
      let (backend, caller) = try await logins.session(of: credential)
      return await PageRoutes(backend: backend, caller: caller).respond(to: request, path: path)
    }
    guard request.method == .post else { return .text(.methodNotAllowed, "This path needs POST.") }
    switch path.dropFirst() {
    case ["login"]: return .text(.ok, try await logins.logIn(code: credential))
    case ["logout"]:
      try await logins.logOut(credential)
      return Response(status: .noContent)
    default: return .notFound
    }
  }
}
