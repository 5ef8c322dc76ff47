import ClusterModel

/// The rule of a Traefik router, parsed only as far as needed to find its host names.
struct TraefikRule {
  /// The rule in the syntax of Traefik 3, where `Host` takes one name.
  private(set) var text = ""
  /// The valid names in the `Host` and `HostSNI` matchers that are not negated.
  private(set) var hosts: [String] = []
  /// The matchers of private host names, such as ``Host(`nas.lan`)``.
  private(set) var privateMatchers: [String] = []
  /// The other matchers, such as a path. Empty if the rule takes every request for its hosts.
  private(set) var condition = ""
  /// Whether the rule quotes a value with single quotes, which Traefik rejects.
  private(set) var hasSingleQuotes = false

  init(_ rule: String) {
    var rest = rule[...]
    for match in rule.matches(of: /(!\s{0,8})?([A-Za-z]{1,20})\(((?:`[^`]*`|"[^"]*"|'[^']*'|[\s,])*+)\)/) {
      text += rest[..<match.range.lowerBound]
      rest = rest[match.range.upperBound...]
      let matcher = match.2.lowercased()
      if match.3.first == "'" { hasSingleQuotes = true }
      let values = match.3.split { "`\"',".contains($0) || $0.isWhitespace }
      if match.1 == nil, matcher.hasPrefix("host") {
        let names = values.filter { Self.isPrivate(String($0), isPattern: matcher.hasSuffix("regexp")) }
        privateMatchers += names.map { "\(match.2)(`\($0)`)" }
      }
      guard match.1 == nil, ["host", "hostsni"].contains(matcher) else {
        if matcher != "pathprefix" || values != ["/"] { condition += "\(match.1 == nil ? "" : "!")\(matcher)\(values)" }
        text += match.0
        continue
      }
      hosts += values.compactMap { try? HostName.normalized(String($0)) }
      let alternatives = values.map { "\(match.2)(`\($0)`)" }.joined(separator: " || ")
      text += values.count > 1 ? "(\(alternatives))" : String(match.0)
    }
    text += rest
  }

  private static func isPrivate(_ value: String, isPattern: Bool) -> Bool {
    guard isPattern else { return (try? HostName.normalized(value)).map(HostName.isPrivate) == true }
    let literal = value.lowercased().filter { !#"\[]$"#.contains($0) }
    return HostName.privateDomains.contains { literal.hasSuffix(".\($0)") }
  }
}
