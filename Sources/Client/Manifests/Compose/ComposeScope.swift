/// What the variables and relative paths of a Compose file mean. An included or extended file has its own.
struct ComposeScope {
  var directory: String
  var variables: ComposeVariables
  let reading: ComposeReading

  /// The same scope, with values for the variables that it does not set.
  func fallingBack(on others: [String: String]) -> ComposeScope {
    var scope = self
    scope.variables = ComposeVariables(budget: variables.budget) { variables.lookup($0) ?? others[$0] }
    return scope
  }

  func expand(_ text: String, at place: Place) throws -> String {
    do throws(ValueError) {
      return try variables.expand(text) { reading.warnOfMissing($0, at: place) }
    } catch { throw DocumentError(place, error.description) }
  }

  func path(_ text: String) -> String {
    if text == "~" || text.hasPrefix("~/"), let home = reading.reader.environment("HOME") {
      return home + text.dropFirst()
    }
    return text.hasPrefix("/") ? text : "\(directory)/\(text.trimmingPrefix("./"))"
  }

  /// - Returns: nil when there is no such file.
  func environment(
    in path: String, isRaw: Bool = false, after earlierFiles: [String: String] = [:], _ place: Place
  ) throws -> [EnvironmentFile.Entry]? {
    guard let text = try reading.text(of: path, place) else { return nil }
    if isRaw { return try EnvironmentFile.parseRaw(text, file: path) }
    return try EnvironmentFile.parse(text, file: path, warn: { reading.set.warnings.append($0) }) {
      value, earlier, place in
      try fallingBack(on: earlier).fallingBack(on: earlierFiles).expand(value, at: place)
    }
  }
}

extension DocumentValue {
  /// Its text as a path from the working directory.
  func path() throws -> String { try scope?.path(try text()) ?? text() }
}
