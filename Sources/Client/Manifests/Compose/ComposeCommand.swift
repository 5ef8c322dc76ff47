/// A command that is written as one string, split into words as Docker Compose does. No shell runs it.
struct ComposeCommand {
  private(set) var words: [String] = []
  /// The first unquoted shell operator, such as `|`. The text after it is dropped.
  private(set) var cutAt: Unicode.Scalar?

  /// Reads `command`, `entrypoint` or the command of a hook.
  static func words(of value: DocumentValue, _ reading: ComposeReading) throws -> [String] {
    if value.isList { return try value.texts() }
    guard reading.isStack else { return try value.text(ShellWords.split) }
    let command = try value.text(ComposeCommand.init)
    if let symbol = command.cutAt {
      reading.warn(value, "ends at its first unquoted \(symbol), as in Compose; quote that word, or use sh -c '…'")
    }
    return command.words
  }

  init(_ line: String) throws(ValueError) {
    var rest = line.unicodeScalars[...]
    var word: String?
    var quote: Unicode.Scalar?
    // The character that ends the current `…` or $(…) substitution, which is kept as one word with its quotes.
    var substitutionEnd: Unicode.Scalar?
    func append(_ scalar: Unicode.Scalar) {
      if word == nil { word = "" }
      word?.unicodeScalars.append(scalar)
    }
    while cutAt == nil, let scalar = rest.popFirst() {
      switch scalar {
      case "\\" where quote != "'":
        guard let next = rest.popFirst() else { throw ValueError("it ends with a backslash; write a list of words") }
        append(next == "n" ? "\n" : next == "t" ? "\t" : next)
      case _ where scalar == quote: quote = nil
      case _ where quote != nil || substitutionEnd != nil:
        if scalar == substitutionEnd { substitutionEnd = nil }
        append(scalar)
      case "'", "\"":
        quote = scalar
        word = word ?? ""
      case " ", "\t", "\r", "\n":
        if let word { words.append(word) }
        word = nil
      case ";", "&", "|", "<", ">":
        // In `2>file`, the 2 is part of the redirection, so drop it too.
        if scalar == ">", word.flatMap({ UInt($0) }) != nil { word = nil }
        cutAt = scalar
      default:
        if scalar == "`" { substitutionEnd = "`" }
        if scalar == "(", word?.last == "$" { substitutionEnd = ")" }
        append(scalar)
      }
    }
    if let end = quote ?? substitutionEnd { throw ValueError("it has no closing \(end); write a list of words") }
    if let word { words.append(word) }
  }
}
