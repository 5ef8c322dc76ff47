extension String {
  /// The string as it appears in an error message: in double quotes, with control characters escaped, and cut if long.
  package var quoted: String {
    let limit = 80
    var text = ""
    for scalar in unicodeScalars.prefix(limit) { text += scalar.escaped(asASCII: false) }
    return "\"\(text)\(unicodeScalars.count > limit ? "…" : "")\""
  }

  /// The string quoted as one word for a POSIX shell.
  package var shellQuoted: String { "'\(replacing("'", with: #"'\''"#))'" }

  /// The string as one shell word, quoted only if necessary. It is meant for commands that the user reads and pastes.
  package var shellWord: String {
    let isPlain = allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "/._-=".contains($0)) }
    return isPlain && !isEmpty ? self : shellQuoted
  }

  /// The string without leading and trailing spaces and tabs.
  var trimmedBlanks: String {
    let isBlank: (Character) -> Bool = { $0 == " " || $0 == "\t" }
    return String(drop(while: isBlank).reversed().drop(while: isBlank).reversed())
  }

  var hasNUL: Bool { utf8.contains(0) }

  /// The first character that is neither an ASCII letter or digit nor one of `punctuation`.
  func firstForbidden(allowing punctuation: String) -> String? {
    unicodeScalars.first { !$0.isASCIIAlphanumeric && !punctuation.unicodeScalars.contains($0) }.map(String.init)
  }

  /// Whether the string has only letters, digits and `punctuation`, and begins with a letter or digit.
  package func isName(upTo length: Int, allowing punctuation: String = "._-") -> Bool {
    utf8.count <= length && unicodeScalars.first?.isASCIIAlphanumeric == true
      && firstForbidden(allowing: punctuation) == nil
  }

  /// Whether this is an absolute path without `..` or NUL.
  package var isCleanAbsolutePath: Bool {
    hasPrefix("/") && !hasNUL && !split(separator: "/").contains("..")
  }

  /// The path in canonical form: without doubled or trailing slashes, and without `.` components.
  package var normalisedPath: String {
    let slash = UInt8(ascii: "/")
    // Fast path: placement normalises every mount many times, and nearly all paths are normalised already.
    let isNormal =
      utf8.first == slash && utf8.last != slash
      && !zip(utf8, utf8.dropFirst()).contains { $0 == slash && ($1 == slash || $1 == UInt8(ascii: ".")) }
    return isNormal ? self : "/" + split(separator: "/").filter { $0 != "." }.joined(separator: "/")
  }

  /// Why the string is not valid as a service name or a container's host name; nil if it is valid. Dots and underscores
  /// are allowed, as in Compose.
  package var whyNotServiceName: String? {
    if let why = whyNotLabel(upTo: 128, allowing: "._-") { return why }
    return hasPrefix(".") || hasSuffix(".") || contains("..") ? "it has a dot at an end, or two in a row" : nil
  }

  /// Why the string is not a DNS label (RFC 1123: 1 to 63 letters, digits and hyphens, with no hyphen at either end);
  /// nil if it is one.
  package var whyNotDNSLabel: String? { whyNotLabel(upTo: 63, allowing: "-") }

  private func whyNotLabel(upTo length: Int, allowing punctuation: String) -> String? {
    if isEmpty { return "it is empty" }
    if let bad = firstForbidden(allowing: punctuation) { return "it contains \(bad.quoted)" }
    if utf8.count > length { return "it has \(utf8.count) characters" }
    if hasPrefix("-") { return "it starts with a hyphen" }
    if hasSuffix("-") { return "it ends with a hyphen" }
    return nil
  }
}

extension Unicode.Scalar {
  var isASCIIAlphanumeric: Bool {
    ("a"..."z").contains(self) || ("A"..."Z").contains(self) || ("0"..."9").contains(self)
  }
}

extension WarrenError {
  /// An `invalidArgument` error with the message `what; why; remedy`. All errors about bad input use this form.
  package static func invalid(_ what: String, _ why: String, _ remedy: String) -> WarrenError {
    WarrenError(.invalidArgument, "\(what); \(why); \(remedy)")
  }

  static func outOfRange(_ subject: String, use range: String) -> WarrenError {
    .invalid("\(subject) is not valid", "it is out of range", "use \(range)")
  }
}

extension Collection {
  func validateCount(atMost limit: Int, of plural: String, remedy: String = "use fewer") throws(WarrenError) {
    if count > limit { throw .invalid("\(count) \(plural) exceed the limit", "at most \(limit) are allowed", remedy) }
  }
}
