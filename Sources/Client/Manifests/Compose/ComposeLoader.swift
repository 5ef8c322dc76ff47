/// Resolves `include` and `extends`, and merges files.
final class ComposeLoader {
  /// The services of one file, which `extends` can name.
  private struct Services {
    let file: String
    let entries: [String: DocumentValue.Entry]
    /// The scope to apply to `entries`. Set for a file that `extends` names, because it is parsed without a scope.
    var scope: ComposeScope?
    /// The services of the files that this file includes, already resolved.
    var included: [String: [DocumentValue.Entry]] = [:]
  }

  private let reading: ComposeReading
  /// The stack of files and services that are being resolved, for detecting cycles.
  private var open: [String] = []
  private var fileCount = 0
  /// The services of extended files by path, so that a file is parsed once however many services extend it.
  private var extendedFiles: [String: Services] = [:]

  init(_ reading: ComposeReading) { self.reading = reading }

  /// Merges the documents and all that they include. Returns nil if there are no documents.
  func load(_ documents: [DocumentValue], in scope: ComposeScope) throws -> DocumentValue? {
    var parts: [DocumentValue] = []
    for var document in documents {
      document.scope = scope
      guard document.isMapping else {
        throw document.error("not a Compose file; it must be a mapping with the key services")
      }
      let included = try document.field("include")?.list().compactMap { try include($0, in: scope) } ?? []
      let entries = try document.entries(keepingResets: true).filter { $0.key != "include" }.map { entry in
        guard entry.key == "services", entry.value.isMapping else { return entry }
        return entry.with(try extendedServices(entry.value, included: included))
      }
      parts += included + [document.replaced(by: .entries(entries))]
    }
    return try parts.first.map { try ComposeMerge.merge($0, parts.dropFirst()) }
  }

  /// Loads one item of `include`: https://github.com/compose-spec/compose-spec/blob/main/14-include.md
  private func include(_ item: DocumentValue, in scope: ComposeScope) throws -> DocumentValue? {
    let fields = item.isMapping ? item : nil
    try fields?.requireKeys(among: ["path", "project_directory", "env_file"])
    guard let files = try (fields == nil ? item : item.field("path"))?.listOrOne(), let first = try files.first?.path()
    else {
      throw item.error("an include has no path; give one with path: FILE")
    }
    let own = try reading.scope(
      in: try fields?.field("project_directory")?.path() ?? ApplyFiles.directory(of: first),
      environmentFiles: try fields?.field("env_file")?.listOrOne().map { try $0.path() } ?? [],
      lookup: scope.variables.lookup)
    let loaded = try resolving(reading.reader.absolute(first), at: item) {
      try load(try files.flatMap(documents), in: own)
    }
    return try loaded.map { $0.replaced(by: .entries(try $0.entries().filter { $0.key != "name" })) }
  }

  private func extendedServices(_ services: DocumentValue, included: [DocumentValue]) throws -> DocumentValue {
    let others = try included.flatMap { try $0.field("services")?.entries() ?? [] }
    let siblings = Services(
      file: services.file, entries: try services.entriesByKey(), included: Dictionary(grouping: others, by: \.key))
    let entries = try services.entries(keepingResets: true).map { $0.with(try extended($0, among: siblings)) }
    return services.replaced(by: .entries(entries))
  }

  /// Resolves a service's `extends`: https://github.com/compose-spec/compose-spec/blob/main/05-services.md#extends
  private func extended(_ service: DocumentValue.Entry, among siblings: Services) throws -> DocumentValue {
    guard service.value.isMapping, let reference = try service.value.field("extends") else { return service.value }
    guard let name = try (reference.isMapping ? reference.field("service") : reference)?.text() else {
      throw reference.error("'\(reference.name)' names no service; give one with service: NAME")
    }
    let file = reference.isMapping ? try reference.field("file") : nil
    let services = try file.map { try self.services(namedBy: $0) } ?? siblings
    var bases = services.included[name, default: []].map(\.value)
    if let found = services.entries[name] {
      var base = found.value
      base.scope = services.scope ?? base.scope
      try resolving("service \(name) of \(reading.reader.absolute(services.file))", at: reference) {
        bases.append(try extended(found.with(base), among: services))
      }
    }
    guard let first = bases.first else {
      throw reference.error("service \(service.key) extends '\(name)', which is not in that file; check the name")
    }
    let own = service.value.replaced(
      by: .entries(try service.value.entries(keepingResets: true).filter { $0.key != "extends" }))
    return try ComposeMerge.merge(first, bases.dropFirst() + [own], at: ["services", service.key])
  }

  private func services(namedBy file: DocumentValue) throws -> Services {
    let path = try file.path()
    var services =
      try extendedFiles[path]
      ?? Services(file: path, entries: documents(namedBy: file).first?.field("services")?.entriesByKey() ?? [:])
    extendedFiles[path] = services
    services.scope = file.scope
    services.scope?.directory = ApplyFiles.directory(of: path)
    return services
  }

  private func resolving<Result>(_ what: String, at value: DocumentValue, _ body: () throws -> Result) throws -> Result
  {
    if open.contains(what) { throw value.error("\(what) includes or extends itself; remove one step of that cycle") }
    if open.count >= 32 {
      throw value.error("include and extends are nested too deeply; at most 32 levels are allowed")
    }
    open.append(what)
    defer { open.removeLast() }
    return try body()
  }

  private func documents(namedBy value: DocumentValue) throws -> [DocumentValue] {
    fileCount += 1
    if fileCount > 1000 { throw value.error("include and extends read too many files; at most 1000 are allowed") }
    return try reading.documents(namedBy: value)
  }
}

extension DocumentValue.Entry {
  func with(_ value: DocumentValue) -> Self { Self(key: key, keyPlace: keyPlace, value: value) }
}
