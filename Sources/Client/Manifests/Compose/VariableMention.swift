/// A variable that a Compose file mentions, for `compose config --variables`.
package struct VariableMention {
  package let name: String
  package var isRequired = false
  /// The word of `${NAME:-word}`.
  package var defaultValue = ""
  /// The word of `${NAME:+word}`.
  package var alternateValue = ""

  /// - Parameter root: a document that was read without expanding its variables.
  static func all(in root: DocumentValue) throws -> [VariableMention] {
    var found: [String: VariableMention] = [:]
    var open = [root]
    while let value = open.popLast() {
      if value.isMapping {
        open += try value.entries().map(\.value)
      } else if value.isList {
        open += try value.list()
      } else if !value.isNull {
        try value.text { try note(in: $0, &found) }
      }
    }
    return found.values.sorted { $0.name < $1.name }
  }

  private static func note(in text: String, _ found: inout [String: VariableMention]) throws {
    var rest = Array(text.unicodeScalars)[...]
    while let dollar = rest.firstIndex(of: "$") {
      rest = rest[(dollar + 1)...]
      let isBraced = rest.first == "{"
      // Skip the brace, or the second dollar of `$$`. The variables inside a word are found by a later round.
      let isEscaped = rest.first == "$"
      if isBraced || isEscaped { rest.removeFirst() }
      let name = isEscaped ? "" : ComposeVariables.name(&rest)
      guard name.first?.isNumber == false else { continue }
      var mention = found[name] ?? VariableMention(name: name)
      var tail = isBraced ? rest.trimmingPrefix([":"]) : []
      switch tail.popFirst() {
      case "?": mention.isRequired = true
      case "-": mention.defaultValue = String(String.UnicodeScalarView(try ComposeVariables.word(&tail, of: name)))
      case "+": mention.alternateValue = String(String.UnicodeScalarView(try ComposeVariables.word(&tail, of: name)))
      default: break
      }
      found[name] = mention
    }
  }
}
