import Yams

/// A problem in a document, with its position.
package struct DocumentError: Error, Hashable, Comparable, CustomStringConvertible {
  let place: Place
  package let message: String
  /// Whether the error is a YAML syntax error.
  private(set) var isSyntax = false

  package var description: String { "\(place): \(message)" }

  /// The key that the message begins with, in quotes and with or without its value.
  package var key: Substring { message.dropFirst().prefix { $0 != ":" && $0 != "'" } }

  package static func < (left: Self, right: Self) -> Bool {
    (left.place.file, left.place.line, left.place.column, left.message) < (
      right.place.file, right.place.line, right.place.column, right.message
    )
  }

  init(_ place: Place, _ message: String) {
    self.place = place
    self.message = message
  }

  /// Converts an error of the YAML parser.
  init(_ error: YamlError, in file: String) {
    switch error {
    case .scanner(let context, let problem, let mark, _), .parser(let context, let problem, let mark, _),
      .composer(let context, let problem, let mark, _):
      self.init(
        Place(file: file, mark),
        "this is not YAML; \(context.map { "\($0.text) that begins at \($0.mark) " } ?? "")\(problem); see https://yaml.org"
      )
    case .duplicatedKeysInMapping(let keys, let context):
      let names = keys.map { "'\($0)'" }.joined(separator: ", ")
      self.init(
        Place(file: file, context.mark), "\(names) is given twice; only one of them could be meant; leave one out")
    case .reader(let problem, _, _, _):
      self.init(Place(file: file), "this is not YAML; \(problem); see https://yaml.org")
    default: self.init(Place(file: file), "this is not YAML; \(error)")
    }
    if case .duplicatedKeysInMapping = error { return }
    isSyntax = true
  }
}
