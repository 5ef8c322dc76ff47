/// The files that a stack was read from.
package struct SourceFiles {
  /// The absolute path of the project's directory.
  package var directory = "/"
  /// The absolute paths of the top-level Compose files, in merge order.
  package var composeFiles: [String] = []
  /// The absolute paths of the env files that were read instead of the default `.env`.
  package var environmentFiles: [String] = []
  /// The absolute paths of the files that `include` and `extends` name.
  package var includedFiles: [String] = []
  package var profiles: [String] = []
  /// Whether a flag or the process's environment has selected `profiles`, and not an env file.
  package var hasStatedProfiles = false
  /// The names of the variables that the files use, and that have a value.
  package var setVariables: Set<String> = []
  /// The names of the variables that the files use, and that are not set, not even to an empty value.
  package var unsetVariables: Set<String> = []
  /// The members of `unsetVariables` that have no default, and so were taken as empty or left out.
  package var missingVariables: Set<String> = []
  /// The members of `missingVariables` that a warning has named.
  var warnedVariables: Set<String> = []
  /// The contents of the files by absolute path, in the order in which they were read.
  package private(set) var files: [(path: String, data: [UInt8])] = []
  private var paths: Set<String> = []

  mutating func add(_ data: [UInt8], at path: String) {
    if paths.insert(path).inserted { files.append((path, data)) }
  }
}
