/// DNS names for routes and certificates.
package enum HostName {
  /// Returns the name in lower case and without a final dot. The result has only letters, digits, hyphens and dots,
  /// after an optional `*.`, so it is safe in a Traefik rule and as a program's argument.
  /// - Throws: `invalidArgument`.
  package static func normalized(_ text: String) throws(WarrenError) -> String {
    let what = "host name \(text.quoted) is not valid"
    let remedy = "write a name such as app.example.com or *.example.com"
    guard text.unicodeScalars.allSatisfy(\.isASCII) else {
      throw .invalid(what, "it is not ASCII", "write its Punycode form (xn--...), as in your DNS zone")
    }
    let name = (text.hasSuffix(".") ? String(text.dropLast()) : text).lowercased()
    if name.utf8.count > 253 { throw .invalid(what, "it has more than 253 characters", remedy) }
    let labels = name.dropFirst(isWildcard(name) ? 2 : 0).fields(separator: ".")
    for label in labels.map(String.init) {
      if let why = label.whyNotDNSLabel { throw .invalid(what, "of its part \(label.quoted), \(why)", remedy) }
    }
    if labels.last?.allSatisfy(\.isNumber) == true { throw .invalid(what, "it is an IP address or a number", remedy) }
    if ["true", "false", "yes", "no", "on", "off"].contains(name) {
      throw .invalid(what, "it is a boolean, not a name", remedy)
    }
    if labels.count < 2, isWildcard(name) { throw .invalid(what, "it has no domain", remedy) }
    return name
  }

  package static func isWildcard(_ name: String) -> Bool { name.hasPrefix("*.") }

  /// The domains for which no public authority issues certificates. They come from RFC 6761, RFC 6762 with its appendix
  /// G, RFC 8375, and ICANN's `internal`.
  package static let privateDomains = [
    "corp", "home", "home.arpa", "internal", "intranet", "lan", "local", "localdomain", "localhost", "private",
  ]

  /// - Parameter name: a name that `normalized` has returned.
  package static func isPrivate(_ name: String) -> Bool {
    !name.contains(".") || privateDomains.contains { name.hasSuffix(".\($0)") }
  }
}
