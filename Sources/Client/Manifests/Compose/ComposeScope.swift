/// The variables and the base directory of a Compose file. An included or extended file has its own scope.
struct ComposeScope {
  var directory: String
  var variables: ComposeVariables
  let reading: ComposeReading
  /// The variables that the scope's env files set.
  var fromFiles: [String: String] = [:]

  /// Returns a copy of this scope that looks up unset variables in `others`.
  func fallingBack(on others: [String: String]) -> ComposeScope {
    var scope = self
    scope.variables = ComposeVariables(budget: variables.budget) { variables.lookup($0) ?? others[$0] }
    return scope
  }

  /// Looks up a variable that a file uses, and records whether it has a value.
  func value(of name: String) -> String? {
    let value = variables.lookup(name)
    if value == nil { reading.set.sourceFiles.unsetVariables.insert(name) }
    if value?.isEmpty == false { reading.set.sourceFiles.setVariables.insert(name) }
    return value
  }

  func expand(_ text: String, at place: Place) throws -> String {
    if reading.reader.keepsVariables { return text }
    do throws(ValueError) {
      let recording = ComposeVariables(budget: variables.budget, lookup: value)
      return try recording.expand(text) { reading.warnOfMissing($0, at: place) }
    } catch { throw DocumentError(place, error.description) }
  }

  func path(_ text: String) -> String {
    if text == "~" || text.hasPrefix("~/"), let home = reading.reader.environment("HOME") {
      return home + text.dropFirst()
    }
    return text.hasPrefix("/") ? text : "\(directory)/\(text.trimmingPrefix("./"))"
  }

  /// Parses an env file. Returns nil if the file does not exist.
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
  /// Returns the value as a path that is absolute or relative to the working directory.
  func path() throws -> String { try scope?.path(try text()) ?? text() }
}
