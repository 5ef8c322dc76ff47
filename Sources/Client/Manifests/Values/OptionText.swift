import ClusterModel

/// Parses an extra host: `NAME:ADDRESS` or `NAME=ADDRESS`.
enum ExtraHostText {
  static func parse(_ text: String) throws -> String {
    guard let separator = text.firstIndex(of: "=") ?? text.firstIndex(of: ":") else {
      throw ValueError("'\(text)' is not NAME:ADDRESS")
    }
    return "\(text[..<separator])=\(text[separator...].dropFirst().filter { !"[] ".contains($0) })"
  }
}

/// Turns a platform such as `linux/arm64[/v8]`, or an architecture alone, into placement constraints.
enum PlatformText {
  static func constraints(_ text: String) throws -> [String] {
    let parts = text.lowercased().split(separator: "/")
    guard parts.count <= 3, parts.count < 2 || parts[0] == "linux" else {
      throw ValueError("'\(text)' is not a known platform; use for example linux/amd64")
    }
    return parts.filter { $0 != "linux" }.prefix(1).map { "node.platform.arch==\($0)" }
  }
}

/// Parses a placement preference: `spread=node.labels.NAME`, or the label alone.
enum SpreadText {
  static func parse(_ text: String) throws -> String {
    guard let match = text.wholeMatch(of: /(?i)(?:spread=)?node\.labels\.(.+)/) else {
      throw ValueError("'\(text)' is not spread=node.labels.NAME")
    }
    return "node.labels.\(match.1)"
  }
}

/// Normalizes a security option: `seccomp:unconfined` is the older spelling of `seccomp=unconfined`.
enum SecurityOptionText {
  static func canonical(_ text: String) -> String {
    guard let separator = text.firstIndex(where: { $0 == ":" || $0 == "=" }) else { return text }
    let key = text[..<separator].reversed().drop(while: \.isWhitespace).reversed()
    return "\(String(key))=\(text[separator...].dropFirst().drop(while: \.isWhitespace))"
  }
}
