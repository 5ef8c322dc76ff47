/// Expands `$VAR`, `${VAR}`, `${VAR:-default}`, `${VAR:?message}`, `${VAR:+other}`, and `$$` for a dollar. Without the
/// colon, an empty variable counts as set.
/// https://github.com/compose-spec/compose-spec/blob/main/12-interpolation.md
struct ComposeVariables {
  /// Limits how many bytes one Compose file may take from variables and env files, because lines such as `B=$A$A` can
  /// make a value grow exponentially.
  final class Budget {
    private var left = 16 << 20

    func take(_ text: String) throws(ValueError) -> String {
      left -= text.utf8.count
      if left < 0 { throw ValueError("variables and env files add up to more than 16 MiB; use fewer or smaller ones") }
      return text
    }
  }

  var budget = Budget()
  /// Returns a variable's value, or nil if it is not set.
  let lookup: (String) -> String?
  private static let deepest = 16

  /// - Parameter missing: called for each variable that is unset and has no default. Such a variable expands to "".
  func expand(_ text: String, missing: (String) -> Void) throws(ValueError) -> String {
    if !text.utf8.contains(UInt8(ascii: "$")) { return text }
    return try expand(Array(text.unicodeScalars)[...], depth: 0, missing: missing)
  }

  private func expand(_ text: ArraySlice<Unicode.Scalar>, depth: Int, missing: (String) -> Void) throws(ValueError)
    -> String
  {
    if depth > Self.deepest {
      throw ValueError("variables are nested too deeply; at most \(Self.deepest) levels are allowed")
    }
    var result = ""
    var rest = text
    while let scalar = rest.popFirst() {
      guard scalar == "$" else {
        result.unicodeScalars.append(scalar)
        continue
      }
      switch rest.first {
      case "$":
        rest.removeFirst()
        result.append("$")
      case "{":
        rest.removeFirst()
        result += try budget.take(braced(&rest, depth, missing))
      case let next? where Self.beginsName(next): result += try budget.take(value(of: Self.name(&rest), missing))
      default: result.append("$")
      }
    }
    return result
  }

  /// Expands the expression after `${`, and consumes it with its closing `}`.
  private func braced(_ rest: inout ArraySlice<Unicode.Scalar>, _ depth: Int, _ missing: (String) -> Void)
    throws(ValueError) -> String
  {
    guard let first = rest.first, Self.beginsName(first) else {
      throw ValueError("'${' is not followed by a variable; write $$ for a dollar")
    }
    let name = Self.name(&rest)
    if rest.first == "}" {
      rest.removeFirst()
      return value(of: name, missing)
    }
    let countsEmpty = rest.first != ":"
    if !countsEmpty { rest.removeFirst() }
    guard let op = rest.popFirst(), "-?+".unicodeScalars.contains(op) else {
      throw ValueError(
        "'${\(name)' is not ended by }, nor followed by one of :- - :? ? :+ +; for example ${\(name):-default}")
    }
    let word = try Self.word(&rest, of: name)
    let found = lookup(name)
    let isSet = found.map { countsEmpty || !$0.isEmpty } ?? false
    switch op {
    case "+": return isSet ? try expand(word, depth: depth + 1, missing: missing) : ""
    case _ where isSet: return found ?? ""
    case "-": return try expand(word, depth: depth + 1, missing: missing)
    default:
      let reason = try expand(word, depth: depth + 1, missing: missing)
      throw ValueError(
        "variable \(name) is required\(reason.isEmpty ? "" : ": \(reason)"); set it in the environment or in .env")
    }
  }

  private func value(of name: String, _ missing: (String) -> Void) -> String {
    if let value = lookup(name) { return value }
    missing(name)
    return ""
  }

  /// Consumes the text up to the matching `}`. The text may contain other variables and braces.
  static func word(_ rest: inout ArraySlice<Unicode.Scalar>, of name: String) throws(ValueError) -> ArraySlice<
    Unicode.Scalar
  > {
    var depth = 0
    let balanced = rest.firstIndex { scalar in
      depth += scalar == "{" ? 1 : scalar == "}" ? -1 : 0
      return depth < 0
    }
    guard let end = balanced ?? rest.lastIndex(of: "}") else { throw ValueError("'${\(name)' is not closed; add }") }
    defer { rest = rest[(end + 1)...] }
    return rest[..<end]
  }

  private static func beginsName(_ scalar: Unicode.Scalar) -> Bool {
    ("a"..."z").contains(scalar) || ("A"..."Z").contains(scalar) || scalar == "_"
  }

  static func name(_ rest: inout ArraySlice<Unicode.Scalar>) -> String {
    let name = rest.prefix { beginsName($0) || ("0"..."9").contains($0) }
    rest = rest.dropFirst(name.count)
    return String(String.UnicodeScalarView(name))
  }
}
