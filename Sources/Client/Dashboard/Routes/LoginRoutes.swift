import ClusterModel
import HTTPServing
import HTTPTypes
import HummingbirdCore

/// The HTTP routes of the dashboard that managers host. Static files are public; everything else needs a login.
///
/// The page's scripts send the login token in a header. A cookie would be unsafe: browsers also send cookies to the
/// host's other ports, and with cross-site requests. Without cookies there is no need to check `Host` or `Origin`, so a
/// proxy may rewrite them.
struct LoginRoutes: Sendable {
  /// The header that carries the login token. `Authorization` is left free for a reverse proxy's own authentication.
  private static let credentialHeader = HTTPField.Name("Warren-Login")
  /// https://www.w3.org/TR/fetch-metadata/#sec-fetch-site-header
  private static let siteHeader = HTTPField.Name("Sec-Fetch-Site")
  private static let forwardedHeader = HTTPField.Name("X-Forwarded-For")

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
    case ["login"]: return .text(.ok, try await logins.logIn(code: credential, client: Self.client(of: request)))
    case ["logout"]:
      try await logins.logOut(credential)
      return Response(status: .noContent)
    default: return .notFound
    }
  }

  /// The browser and its address, for `access list`. Both only help the owner to recognise a login.
  static func client(of request: HTTPRequest) -> String {
    let agent = request.headerFields[.userAgent] ?? ""
    // Each browser also names those after it here.
    let browsers = [("Edg", "Edge"), ("Firefox", "Firefox"), ("Chrome", "Chrome"), ("Safari", "Safari")]
    let browser = browsers.first { agent.contains($0.0) }?.1 ?? "unknown browser"
    let system = ["iPhone", "iPad", "Android", "Windows", "Mac", "Linux"].first(where: agent.contains)
    var address = HTTPServer.clientAddress.map { String($0.trimmingPrefix("::ffff:")) }
    // Only a proxy on this machine is believed.
    if ["127.0.0.1", "::1"].contains(address), let forwarded = forwardedHeader.flatMap({ request.headerFields[$0] }) {
      let last = String(forwarded.split { $0 == "," || $0 == " " }.last ?? "")
      if IPAddressText.isValid(last) { address = last }
    }
    return browser + (system.map { " on \($0)" } ?? "") + (address.map { ", \($0)" } ?? "")
  }
}
