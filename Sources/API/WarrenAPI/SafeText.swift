/// Makes untrusted text safe to print on a terminal. It replaces control characters (escape sequences) and characters
/// that reorder text (https://www.unicode.org/reports/tr9/#Directional_Formatting_Characters).
package enum SafeText {
  package static func isUnsafe(_ scalar: Unicode.Scalar) -> Bool {
    switch scalar.value {
    case 0..<0x20, 0x7F...0x9F, 0x61C, 0x200E, 0x200F, 0x2028...0x202E, 0x2066...0x2069: true
    default: false
    }
  }

  /// The text with a space in place of each unsafe character except the line feed.
  package static func lines(_ text: String) -> String { replacingUnsafe(in: text) { _ in " " } }

  /// The text with a space in place of each unsafe character, line feeds included.
  package static func singleLine(_ text: String) -> String {
    String(String.UnicodeScalarView(text.unicodeScalars.map { isUnsafe($0) ? " " : $0 }))
  }

  /// Escapes unsafe characters as `\uXXXX`. The text must be JSON or YAML in which such characters occur only inside
  /// double quotes.
  package static func escaped(_ text: String) -> String {
    replacingUnsafe(in: text) { scalar in
      let hex = String(scalar.value, radix: 16)
      return "\\u" + String(repeating: "0", count: 4 - hex.count) + hex
    }
  }

  private static func replacingUnsafe(in text: String, with replacement: (Unicode.Scalar) -> String) -> String {
    var result = ""
    for scalar in text.unicodeScalars {
      if scalar != "\n", isUnsafe(scalar) {
        result += replacement(scalar)
      } else {
        result.unicodeScalars.append(scalar)
      }
    }
    return result
  }
}
