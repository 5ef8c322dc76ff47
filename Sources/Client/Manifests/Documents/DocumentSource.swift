import Yams

/// The text of a file, or of standard input, as it was read.
package struct DocumentSource {
  static let standardInput = "standard input"

  /// The file's name as the user gave it, for messages.
  let name: String
  /// The directory that the file's relative paths start from.
  package let directory: String
  let text: String

  package init(name: String, directory: String, text: String) {
    self.name = name
    self.directory = directory
    self.text = text
  }

  /// Parses the YAML documents, and drops empty ones.
  func documents() throws -> [DocumentValue] {
    try YAMLLimits.check(self)
    do {
      // Use the basic resolver, since all scalars are read as text. The default tries seven regexes on each key.
      let parser = try Parser(yaml: text, resolver: .basic, encoding: .utf8)
      var documents: [DocumentValue] = []
      while let node = try parser.nextRoot() { documents.append(DocumentValue(node: node, file: name, name: "")) }
      return documents.filter { !$0.isNull }
    } catch let error as YamlError {
      throw DocumentError(error, in: name)
    } catch { throw DocumentError(Place(file: name), "\(error)") }
  }

  /// Adds a hint to the error if an invisible character, such as a no-break space, may have caused it.
  func explaining(_ error: DocumentError) -> DocumentError {
    let lines = text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" || $0 == "\r" }
    for (number, line) in zip(1..., lines) {
      let isNear = (0...1).contains(error.place.line - number)
      let cause: String
      if line.contains("\u{A0}"), number == error.place.line || line.prefixMatch(of: /[ -]*([\w.-]+:)?\u{A0}/) != nil {
        cause = "a no-break space (U+00A0), which YAML reads as a letter"
      } else if error.isSyntax, isNear, line.contains("\t") {
        cause = "a tab, which YAML does not allow there"
      } else {
        continue
      }
      return DocumentError(error.place, "\(error.message); line \(number) has \(cause); replace it with spaces")
    }
    return error
  }
}
