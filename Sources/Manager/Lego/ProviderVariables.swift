package import ClusterModel

/// Reads the secret of a DNS provider: `NAME=VALUE` lines, with no expansion.
package enum ProviderVariables {
  /// Variables with these prefixes would change the behaviour of the loader, the C library or lego itself.
  private static let refusedPrefixes = ["LD_", "LC_", "GLIBC_", "MALLOC_", "SSL_", "LEGO_"]

  /// - Throws: `invalidArgument`, whose message never quotes the secret's value.
  package static func parse(_ bytes: [UInt8], ofSecret secret: String) throws(WarrenError) -> [String: String] {
    let what = "secret \(secret) is not valid for a DNS provider"
    let remedy = "write NAME=VALUE lines with the names that 'lego dnshelp -c PROVIDER' lists"
    guard bytes.count <= 64 << 10, !bytes.contains(0), let text = String(validating: bytes, as: UTF8.self) else {
      throw .invalid(what, "it is not UTF-8 text of at most 64 KiB", remedy)
    }
    var variables: [String: String] = [:]
    let lines = text.trimmingPrefix("\u{FEFF}").split(omittingEmptySubsequences: false) {
      $0 == "\n" || $0 == "\r\n" || $0 == "\r"
    }
    for (number, line) in zip(1..., lines.map(trimmed)) where !line.isEmpty && !line.hasPrefix("#") {
      guard let match = line.prefixMatch(of: /(?:export\s+)?([A-Z0-9_]+)\s*=/) else {
        throw .invalid(what, "line \(number) is not NAME=VALUE", remedy)
      }
      let name = String(match.1)
      if name.hasSuffix("_FILE") || name.hasSuffix("_PATH") {
        throw .invalid(what, "line \(number) names a file, which not every manager has", "give the value itself")
      }
      let isReserved = !name.contains("_") || refusedPrefixes.contains(where: name.hasPrefix)
      if isReserved, name != "LEGO_DISABLE_CNAME_SUPPORT" {
        throw .invalid(what, "line \(number) sets a variable that belongs to no provider", remedy)
      }
      guard let value = value(of: line[match.range.upperBound...]) else {
        throw .invalid(what, "line \(number) does not end with its closing quote", "put each value on one line")
      }
      variables[name] = String(value)
    }
    if variables.isEmpty { throw .invalid(what, "it sets no variable", remedy) }
    return variables
  }

  /// Strips a value's quotes and trailing comment, as in Compose's env files. Returns nil if a quote is unbalanced.
  private static func value(of text: Substring) -> Substring? {
    let value = trimmed(text)
    guard let quote = value.first, quote == "\"" || quote == "'" else {
      return trimmed(text[..<(text.firstRange(of: /\s#/)?.lowerBound ?? text.endIndex)])
    }
    let parts = value.fields(separator: quote, maxSplits: 2)
    guard parts.count == 3, parts[2].isEmpty || trimmed(parts[2]).hasPrefix("#") else { return nil }
    return parts[1]
  }

  private static func trimmed(_ text: Substring) -> Substring {
    var rest = text.drop(while: \.isWhitespace)
    while rest.last?.isWhitespace == true { rest.removeLast() }
    return rest
  }
}
