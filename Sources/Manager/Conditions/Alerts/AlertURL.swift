import ClusterModel
import FoundationEssentials

/// A receiver's URL. The URL is a credential, so most of it is omitted from descriptions and errors.
package struct AlertURL: Sendable, CustomStringConvertible {
  /// The parts of an `smtp` or `smtps` URL other than the server.
  package struct Mail: Sendable {
    package let sender: String
    package let recipients: [String]
    /// The credentials, as `USER:PASSWORD`.
    package let login: String?
  }

  /// The URL without the user and the password.
  package let target: String
  /// The value of the `Authorization` header, if the URL has a user or a password.
  package let authorization: String?
  package let description: String
  package private(set) var mail: Mail?

  package init(_ text: String) throws {
    func invalid(_ reason: String) -> WarrenError {
      .invalid(
        "the URL of the alert is not valid", reason, "give one like https://HOST/PATH or smtps://HOST?from=A&to=B")
    }
    guard text.utf8.count <= 2048 else { throw invalid("it has more than 2048 bytes") }
    guard text.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
      throw invalid("it has a space or another character that must be percent-encoded")
    }
    guard var parts = URLComponents(string: text), let scheme = parts.scheme?.lowercased(),
      ["http", "https", "smtp", "smtps"].contains(scheme), let host = parts.encodedHost, !host.isEmpty
    else { throw invalid("it does not begin with http://, https://, smtp:// or smtps:// and a host") }
    guard parts.rangeOfPort == nil || (1...65_535).contains(parts.port ?? 0) else {
      throw invalid("its port is not from 1 to 65535")
    }
    let login = "\(parts.user ?? ""):\(parts.password ?? "")"
    authorization = login == ":" ? nil : "Basic " + Data(login.utf8).base64EncodedString()
    parts.scheme = scheme
    parts.user = nil
    parts.password = nil
    if scheme.hasPrefix("smtp") {
      let addresses = { (name: String) in
        (parts.queryItems ?? []).filter { $0.name == name }.flatMap { ($0.value ?? "").fields(separator: ",") }
          .map(String.init)
      }
      let senders = addresses("from")
      let recipients = addresses("to")
      guard let sender = senders.first, senders.count == 1, !recipients.isEmpty,
        (senders + recipients).allSatisfy({ $0.wholeMatch(of: /[A-Za-z0-9._%+=-]+@[A-Za-z0-9.-]+/) != nil })
      else { throw invalid("it needs one address as 'from', and at least one as 'to'") }
      mail = Mail(sender: sender, recipients: recipients, login: login == ":" ? nil : login)
      parts.query = nil
      parts.path = ""
    }
    guard let target = parts.string else { throw invalid("it cannot be parsed") }
    self.target = target
    // If the URL has no path, the secret can only be in the host name, so hide the host name's first label.
    let authority = host + (parts.port.map { ":\($0)" } ?? "")
    let isBare = parts.path.count <= 1 && parts.query == nil && mail == nil
    description = isBare ? "\(scheme)://***\(authority.drop { $0 != "." })" : "\(scheme)://\(authority)/***"
  }
}
