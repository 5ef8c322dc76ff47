import ClusterModel

/// Collects the objects, notes and warnings that reading Compose files produces.
final class ComposeReading {
  let reader: DocumentReader
  var set = DocumentSet()
  /// The source texts by file name, for explaining errors.
  private var sources: [String: DocumentSource]
  private let budget = ComposeVariables.Budget()

  init(_ reader: DocumentReader, _ sources: [DocumentSource]) {
    self.reader = reader
    self.sources = Dictionary(sources.map { ($0.name, $0) }) { $1 }
  }

  /// Whether the files are read as a stack. False for `warren apply`.
  var isStack: Bool { self.set.stack != nil }

  func explainingErrors<Result>(_ body: () throws -> Result) throws -> Result {
    do { return try body() } catch let error as DocumentError {
      throw sources[error.place.file]?.explaining(error) ?? error
    }
  }

  func leaveOut(_ place: Place, _ what: String, _ hint: String) {
    set.unsupported.append(DocumentError(place, "'\(what.prefix(120))' has no counterpart in Warren; \(hint)"))
  }

  func leaveOut(_ entry: DocumentValue.Entry, _ hint: String) { leaveOut(entry.keyPlace, entry.value.name, hint) }

  func leaveOut(_ value: DocumentValue, _ hint: String) throws {
    leaveOut(value.place, value.isMapping || value.isList ? value.name : "\(value.name): \(try value.text())", hint)
  }

  func note(_ value: DocumentValue, _ text: String) {
    set.notes.append(DocumentError(value.place, "'\(value.name.prefix(120))' \(text)"))
  }

  /// Warns of a value that is accepted, but may not do what the file's author expects.
  func warn(_ value: DocumentValue, _ text: String) {
    set.warnings.append(DocumentError(value.place, "'\(value.name.prefix(120))' \(text)"))
  }

  func warnOfMissing(_ name: String, at place: Place) {
    set.sourceFiles.missingVariables.insert(name)
    if set.sourceFiles.warnedVariables.insert(name).inserted {
      set.warnings.append(DocumentError(place, "the variable \(name) is not set; it is taken as empty"))
    }
  }

  /// Reads a file and records it as a source. Returns nil if the file does not exist.
  func bytes(of path: String, _ place: Place) throws -> [UInt8]? {
    let bytes: [UInt8]?
    do throws(WarrenError) { bytes = try reader.readFile(path) } catch { throw DocumentError(place, error.message) }
    if let bytes { set.sourceFiles.add(bytes, at: reader.absolute(path)) }
    return bytes
  }

  func text(of path: String, _ place: Place) throws -> String? {
    guard let bytes = try bytes(of: path, place) else { return nil }
    do { return try budget.take(try ApplyFiles.text(bytes, of: path)) } catch {
      throw DocumentError(place, WarrenError.message(of: error))
    }
  }

  /// The documents of the file that a value names.
  func documents(namedBy value: DocumentValue) throws -> [DocumentValue] {
    let path = try value.path()
    guard let text = try text(of: path, value.place) else {
      throw value.error("the file \(path) does not exist; name a file on this machine")
    }
    let source = DocumentSource(name: path, directory: ApplyFiles.directory(of: path), text: text)
    sources[path] = source
    set.sourceFiles.includedFiles.append(reader.absolute(path))
    return try source.documents()
  }

  /// Builds the scope for the Compose files in `directory`.
  /// - Parameter environmentFiles: if empty, the directory's `.env` is used, if it has one.
  /// - Parameter lookup: the variables that take precedence over those files.
  func scope(in directory: String, environmentFiles: [String], lookup: @escaping (String) -> String?) throws
    -> ComposeScope
  {
    var scope = ComposeScope(
      directory: directory, variables: ComposeVariables(budget: budget, lookup: lookup), reading: self)
    var values: [String: String] = [:]
    // Skip a directory named .env, which is usually a Python environment.
    let defaults = ["\(directory)/.env"].filter { !reader.isDirectory($0) }
    for path in environmentFiles.isEmpty ? defaults : environmentFiles {
      let entries = try scope.environment(in: path, Place(file: path))
      if entries == nil, !environmentFiles.isEmpty {
        throw DocumentError(Place(file: path), "this env file does not exist; check the path")
      }
      for (key, value) in entries ?? [] { values[key] = value }
      scope.variables = ComposeVariables(budget: budget) { [values] in lookup($0) ?? values[$0] }
    }
    scope.fromFiles = values
    return scope
  }
}
