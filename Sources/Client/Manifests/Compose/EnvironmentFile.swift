/// Parses `.env` and the files of `env_file`: `KEY=VALUE` lines, with `#` comments, an optional `export`, and quotes.
/// https://docs.docker.com/compose/how-tos/environment-variables/variable-interpolation/#env-file-syntax
package enum EnvironmentFile {
  /// A variable. The value is nil if the line has only a key; such a variable is taken from the environment.
  typealias Entry = (key: String, value: String?)

  /// - Parameter expand: expands the variables in a value, given the earlier entries. Not called for 'quoted' values.
  static func parse(
    _ text: String, file: String, warn: (DocumentError) -> Void = { _ in },
    expand: (String, [String: String], Place) throws -> String
  ) throws -> [Entry] {
    var entries: [Entry] = []
    var known: [String: String] = [:]
    var rest = text.unicodeScalars[...]
    var line = 0
    while !rest.isEmpty {
      line += 1
      let place = Place(file: file, line: line)
      var ahead = rest
      let current = trimmed(takeLine(&ahead))
      guard current.first != "#", let separator = current.firstIndex(where: { $0 == "=" || $0 == ":" }) else {
        if !current.isEmpty, current.first != "#" { entries.append((try key(current, place), nil)) }
        rest = ahead
        continue
      }
      let key = try key(current[..<separator], place)
      rest = rest[current.index(after: separator)...].drop(while: isBlank)
      let value: String
      if let quote = rest.first, quote == "'" || quote == "\"" {
        rest.removeFirst()
        let text = try quoted(&rest, quote, &line, place)
        value = quote == "'" ? text : try expand(text, known, place)
        let tail = trimmed(takeLine(&rest))
        if !tail.isEmpty, tail.first != "#" {
          warn(DocumentError(place, "the text after the closing quote is not part of \(key), as in Compose"))
        }
      } else {
        value = try expand(String(uncommented(takeLine(&rest))), known, place)
      }
      entries.append((key, value))
      known[key] = value
    }
    return entries
  }

  /// Parses a file of credentials without expanding variables. A line with only a key gives an empty value.
  package static func literalValues(_ text: String, file: String) throws -> [String: String] {
    let entries = try parse(text, file: file, expand: { value, _, _ in value })
    return Dictionary(entries.map { ($0.key, $0.value ?? "") }) { $1 }
  }

  /// Parses a file with `format: raw`, in which a value is the rest of its line.
  static func parseRaw(_ text: String, file: String) throws -> [Entry] {
    var entries: [Entry] = []
    var rest = text.unicodeScalars[...]
    for number in 1... {
      if rest.isEmpty { break }
      let line = takeLine(&rest).drop(while: isBlank)
      if line.isEmpty || line.first == "#" { continue }
      let name = line.prefix { $0 != "=" }
      let value = name.endIndex == line.endIndex ? nil : String(line[name.endIndex...].dropFirst())
      entries.append((try key(name, Place(file: file, line: number)), value))
    }
    return entries
  }

  /// Consumes and returns one line, which may end with LF, CRLF or CR.
  private static func takeLine(_ rest: inout Substring.UnicodeScalarView) -> Substring.UnicodeScalarView {
    let line = rest.prefix { $0 != "\n" && $0 != "\r" }
    rest = rest[line.endIndex...]
    rest = rest.dropFirst(rest.starts(with: ["\r", "\n"]) ? 2 : 1)
    return line
  }

  private static func key(_ text: Substring.UnicodeScalarView, _ place: Place) throws -> String {
    var key = trimmed(text)
    if key.starts(with: "export".unicodeScalars), key.dropFirst(6).first.map(isBlank) == true {
      key = trimmed(key.dropFirst(6))
    }
    if key.isEmpty || key.contains(where: { $0.properties.isWhitespace || $0 == "\0" }) {
      throw DocumentError(place, "this is not a variable; write KEY=VALUE")
    }
    return String(key)
  }

  /// Consumes a quoted value up to its closing quote, which may be on a later line.
  private static func quoted(
    _ rest: inout Substring.UnicodeScalarView, _ quote: Unicode.Scalar, _ line: inout Int, _ place: Place
  ) throws -> String {
    var value = String.UnicodeScalarView()
    while let scalar = rest.popFirst() {
      if scalar == quote { return String(value) }
      if scalar == "\n" { line += 1 }
      guard scalar == "\\", quote == "\"" || rest.first == quote, let next = rest.popFirst() else {
        value.append(scalar)
        continue
      }
      switch next {
      case "n": value.append("\n")
      case "r": value.append("\r")
      case "t": value.append("\t")
      case quote, "\\": value.append(next)
      // Write `$$`, which the later expansion turns into one dollar sign.
      case "$": for _ in 1...2 { value.append("$") }
      default: for part in [scalar, next] { value.append(part) }
      }
    }
    throw DocumentError(place, "the value's quote is not closed; add \(quote)")
  }

  /// Strips a trailing comment, which starts at a # that follows a blank.
  private static func uncommented(_ text: Substring.UnicodeScalarView) -> Substring.UnicodeScalarView {
    var previous: Unicode.Scalar?
    for (index, scalar) in zip(text.indices, text) {
      if scalar == "#", previous == " " || previous == "\t" { return trimmed(text[..<index]) }
      previous = scalar
    }
    return trimmed(text)
  }

  private static func isBlank(_ scalar: Unicode.Scalar) -> Bool {
    scalar == " " || scalar == "\t" || scalar == "\u{A0}"
  }

  private static func trimmed(_ text: Substring.UnicodeScalarView) -> Substring.UnicodeScalarView {
    var text = text.drop(while: isBlank)
    while let last = text.last, isBlank(last) { text.removeLast() }
    return text
  }
}
