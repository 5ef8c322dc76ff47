/// The variables of a service: its `env_file`s in order, then its `environment`.
struct ComposeEnvironment {
  /// The variables as `KEY=VALUE`, with each key once.
  let variables: [String]
  /// The keys that have no value in either `environment` or the project's environment.
  let unset: [String]

  init(of service: DocumentValue, _ reading: ComposeReading) throws {
    let stated = try service.field("environment")
    let pairs = try stated?.pairs() ?? []
    let own = try Self.variables(pairs, stated?.scope)
    // In a stack, `$VAR` in an env file can refer to the service's `environment`. Under `warren apply` it cannot.
    let values: [String: String] = reading.isStack ? Dictionary(own.map(\.keyAndValue)) { $1 } : [:]
    let fromFiles = try service.field("env_file").map { try Self.variables(inFiles: $0, stated: values) } ?? []
    let names = pairs.map(\.key).filter { !$0.isEmpty && $0.utf8.allSatisfy { $0 > 0x20 && $0 != 0x7f } }
    let unset = Set(reading.isStack ? names.filter { values[$0] == nil } : [])
    variables = (fromFiles + own).keepingLast { $0.keyAndValue.key }.filter { !unset.contains($0.keyAndValue.key) }
    self.unset = unset.sorted()
    reading.set.sourceFiles.missingVariables.formUnion(unset)
  }

  /// Converts pairs to `KEY=VALUE`. A key without a value takes its value from the project's environment, and is left
  /// out if it is unset there.
  static func variables(
    _ pairs: [(key: String, value: String?, place: Place)], _ scope: ComposeScope?
  ) throws -> [String] {
    try pairs.compactMap { key, value, place in
      guard let value = value ?? scope?.value(of: key) else { return nil }
      do { return try KeyValue.parseEnvironment("\(key)=\(value)") } catch { throw DocumentError(place, "\(error)") }
    }
  }

  /// Reads `env_file` or `label_file`. A `$VAR` in a file is looked up in the project's environment, then in `stated`,
  /// then in earlier lines and files.
  static func variables(inFiles files: DocumentValue, stated: [String: String] = [:]) throws -> [String] {
    var result: [String] = []
    var earlier: [String: String] = [:]
    for file in try files.listOrOne() {
      let variables = try variables(inFile: file, stated: stated, earlier: earlier)
      earlier.merge(variables.map(\.keyAndValue)) { $1 }
      result += variables
    }
    return result
  }

  private static func variables(
    inFile file: DocumentValue, stated: [String: String], earlier: [String: String]
  ) throws -> [String] {
    var path = file.isMapping ? nil : file
    var isRequired = true
    var isRaw = false
    for field in file.isMapping ? try file.fields() : [] {
      switch field.key {
      case "path": path = field.value
      case "required": isRequired = try field.value.flag()
      case "format": isRaw = try field.value.choice([("raw", true)])
      default: throw DocumentError.unknown(field, ["path", "required", "format"])
      }
    }
    guard let path else { throw file.error("'env_file' has no path; give one with path: FILE") }
    let scope = path.scope?.fallingBack(on: stated)
    guard let entries = try scope?.environment(in: try path.path(), isRaw: isRaw, after: earlier, path.place) else {
      if !isRequired { return [] }
      throw path.error(
        "the file \(try path.text()) does not exist; it is looked for beside the Compose file; "
          + "create it, or write required: false")
    }
    return try variables(entries.map { ($0.key, $0.value, path.place) }, path.scope)
  }
}
