/// Pretty-prints compact JSON with a two-space indent, keeping the order of keys. The input must be valid JSON.
package enum PrettyJSON {
  package static func format(_ compact: String) -> String {
    // Build a String, not a UnicodeScalarView, which would be copied each time a sequence is appended to it.
    var output = ""
    var depth = 0
    var inString = false
    var escaped = false
    var previous: Unicode.Scalar = " "
    var isFirst: Bool { previous == "{" || previous == "[" }
    func newline() -> String { "\n" + String(repeating: "  ", count: depth) }
    // Iterate over scalars, not Characters: a quote followed by a combining accent would not be seen as a quote.
    for scalar in compact.unicodeScalars {
      if inString {
        output.unicodeScalars.append(scalar)
        if escaped {
          escaped = false
        } else if scalar == "\\" {
          escaped = true
        } else if scalar == "\"" {
          inString = false
        }
        previous = scalar
        continue
      }
      switch scalar {
      case " ", "\n", "\t", "\r": continue
      case "{", "[":
        if isFirst { output += newline() }
        output.unicodeScalars.append(scalar)
        depth += 1
      case "}", "]":
        depth -= 1
        if !isFirst { output += newline() }
        output.unicodeScalars.append(scalar)
      case ",":
        output.unicodeScalars.append(scalar)
        output += newline()
      case ":": output += ": "
      default:
        if isFirst { output += newline() }
        output.unicodeScalars.append(scalar)
        inString = scalar == "\""
      }
      previous = scalar
    }
    return output
  }
}
