/// Parses `KEY=VALUE` for `--env`, `--label` and `--ulimit`.
package enum KeyValue {
  /// Validates an environment variable, and returns it unchanged.
  package static func parseEnvironment(_ text: String) throws -> String {
    // Errors quote only the variable's name, because the value may be a secret. Cut the name at ':' or a space too, so
    // that a mistyped '=' does not expose the value.
    let name = String(text.prefix { $0 != "=" && $0 != ":" && !$0.isWhitespace })
    let (key, _) = try split(text, shown: name, what: "an environment variable", example: "LOG_LEVEL=info")
    guard !key.contains(where: \.isWhitespace) else {
      throw ValueError("the name that begins with '\(name)' contains white space; use for example LOG_LEVEL=info")
    }
    guard !text.contains("\0") else {
      throw ValueError("'\(name)' contains a zero byte, which no process can be given")
    }
    return text
  }

  package static func parseLabel(_ text: String) throws -> (key: String, value: String) {
    let pair = try split(text, what: "a label", example: "zone=a")
    guard !pair.key.contains(where: \.isWhitespace) else {
      throw ValueError("the key in '\(text)' contains white space; use for example zone=a")
    }
    return pair
  }

  /// - Parameter shown: what an error message quotes instead of `text`, which may contain a secret.
  static func split(_ text: String, shown: String? = nil, what: String, example: String) throws -> (
    key: String, value: String
  ) {
    guard text.contains("="), text.first != "=" else {
      throw ValueError("'\(shown ?? text)' is not \(what): it must be KEY=VALUE, for example \(example)")
    }
    return text.keyAndValue
  }
}
