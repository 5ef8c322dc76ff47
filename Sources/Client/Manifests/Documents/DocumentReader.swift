import ClusterModel
import Foundation

/// Turns files into services, and finds every error that can be found without a manager.
package struct DocumentReader {
  /// Looks up a variable in the process's environment.
  package var environment: (String) -> String?
  /// Reads a file, or returns nil if it does not exist.
  private(set) var readFile: (String) throws(WarrenError) -> [UInt8]?
  var isDirectory: (String) -> Bool = { _ in false }
  var workingDirectory = "/"
  /// The env files to read instead of the `.env` beside a Compose file.
  package var environmentFiles: [String] = []
  /// The selected profiles, which override `COMPOSE_PROFILES`.
  package var profiles: [String] = []
  /// Services that a command names. Their profiles are selected too.
  package var namedServices: [String] = []
  /// If set, only the services with these keys are read. The others are treated as disabled.
  package var onlyServices: Set<String>?
  /// The project's directory, which defaults to that of the stack's first file.
  package var projectDirectory: String?
  /// Whether values keep their variables as written. Such values can be shown, but not deployed.
  package var keepsVariables = false

  /// Reads each file from now on with `read`, which gets an absolute path and returns nil if there is no such file.
  package mutating func readFiles(with read: @escaping (String) throws -> [UInt8]?) {
    readFile = { [reader = self] path throws(WarrenError) in
      do { return try read(reader.absolute(path)) } catch {
        throw WarrenError(.invalidArgument, WarrenError.message(of: error))
      }
    }
  }

  /// Reads this process's environment and the file system.
  package static var system: DocumentReader {
    DocumentReader(
      environment: { name in getenv(name).map { String(cString: $0) } }, readFile: ApplyFiles.bytes(of:),
      isDirectory: ApplyFiles.isDirectory, workingDirectory: FileManager.default.currentDirectoryPath)
  }

  /// Reads each document on its own, without adding a stack's name as a prefix to the objects' names.
  /// - Throws: the first error, with its position.
  package func read(_ sources: [DocumentSource]) throws -> DocumentSet {
    let reading = ComposeReading(self, sources)
    return try reading.explainingErrors {
      for source in sources {
        let documents = try source.documents()
        if documents.isEmpty {
          throw DocumentError(
            Place(file: source.name), "there is no service in it; begin with name: NAME and image: IMAGE")
        }
        for document in documents {
          guard document.isMapping else {
            throw document.error("a document is one service, or a Compose file: a mapping, as in name: web")
          }
          if ComposeFile.isOne(document) {
            try ComposeFile([document], directory: source.directory, reading).declare()
          } else {
            reading.set.services.append(try NativeService.read(document))
          }
        }
      }
      try reading.set.validate()
      return reading.set
    }
  }

  /// Reads all documents as one merged Compose file, and adds the stack's name as a prefix to the objects' names.
  /// - Parameter name: nil for the name that Compose would use.
  package func readStack(_ name: String?, from sources: [DocumentSource]) throws -> DocumentSet {
    try withStack(name, from: sources) { file in
      file.reading.set.stack = file.project.name
      try file.declare()
      try file.reading.set.validate()
      return file.reading.set
    }
  }

  /// Returns the merged Compose file as JSON, with its variables expanded.
  /// - Parameter services: the keys of the services to include; nil for all enabled ones.
  package func mergedJSON(_ name: String?, from sources: [DocumentSource], services: [String]? = nil) throws -> String {
    try withStack(name, from: sources) { try $0.json(services: services) }
  }

  /// Returns the variables that the files mention, sorted by name.
  package func mentionedVariables(_ name: String?, from sources: [DocumentSource]) throws -> [VariableMention] {
    var reader = self
    reader.keepsVariables = true
    return try reader.withStack(name, from: sources) { try VariableMention.all(in: $0.root) }
  }

  package func outline(_ name: String?, from sources: [DocumentSource]) throws -> ComposeOutline {
    try withStack(name, from: sources, ComposeOutline.init)
  }

  private func withStack<Result>(
    _ name: String?, from sources: [DocumentSource], _ body: (ComposeFile) throws -> Result
  ) throws -> Result {
    let reading = ComposeReading(self, sources)
    return try reading.explainingErrors {
      let documents = try sources.flatMap { try $0.documents() }
      let directory = projectDirectory ?? sources.first?.directory ?? "."
      reading.set.sourceFiles.directory = absolute(directory)
      reading.set.sourceFiles.environmentFiles = environmentFiles.map(absolute)
      reading.set.sourceFiles.hasStatedProfiles = !profiles.isEmpty || environment("COMPOSE_PROFILES") != nil
      for source in sources {
        let path = absolute(
          source.name == DocumentSource.standardInput ? "\(directory)/compose.stdin.yaml" : source.name)
        reading.set.sourceFiles.composeFiles.append(path)
        reading.set.sourceFiles.add(Array(source.text.utf8), at: path)
      }
      return try body(ComposeFile(documents, directory: directory, name: name, reading))
    }
  }

  /// Returns the Compose files that `docker compose` would use by default. If none exists, throws an error with `hint`.
  /// https://docs.docker.com/compose/how-tos/environment-variables/envvars/#compose_file
  package func defaultComposeFiles(hint: String = "name a file with -c") throws -> [String] {
    if let list = try setting("COMPOSE_FILE") {
      return list.split(separator: try setting("COMPOSE_PATH_SEPARATOR") ?? ":").map(String.init)
    }
    let names = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"]
    let start = projectDirectory.map { $0 + "/" } ?? ""
    for depth in 0...absolute(start).split(separator: "/").count {
      let directory = start + String(repeating: "../", count: depth)
      let first = { (names: [String]) in try names.map { directory + $0 }.first { try readFile($0) != nil } }
      guard let file = try first(names) else { continue }
      return [file] + [try first(names.map { $0.replacing(".y", with: ".override.y") })].compactMap(\.self)
    }
    let place = projectDirectory ?? "this directory"
    throw WarrenError(
      .invalidArgument, "there is no compose.yaml or docker-compose.yml in \(place) or above it; \(hint)")
  }

  /// Returns a variable of the process or of the env files, or nil if it is unset or empty.
  package func setting(_ name: String) throws -> String? {
    let scope = try ComposeReading(self, [])
      .scope(in: projectDirectory ?? ".", environmentFiles: environmentFiles, lookup: environment)
    return scope.variables.lookup(name).flatMap { $0.isEmpty ? nil : $0 }
  }

  /// Returns the variables of the env files, which those of the process override.
  package func variablesOfFiles() throws -> [String: String] {
    try ComposeReading(self, []).scope(
      in: projectDirectory ?? ".", environmentFiles: environmentFiles, lookup: environment
    )
    .fromFiles
  }

  /// Reads an env file by the rules of `docker run --env-file`.
  package func variables(inRawFile path: String) throws -> [String] {
    guard let bytes = try readFile(path) else {
      throw WarrenError(.invalidArgument, "the env file \(path) does not exist; check the path")
    }
    return try EnvironmentFile.parseRaw(try ApplyFiles.text(bytes, of: path), file: path).compactMap { key, value in
      (value ?? environment(key)).map { "\(key)=\($0)" }
    }
  }

  func absolute(_ path: String) -> String {
    var parts: [Substring] = []
    for part in (path.hasPrefix("/") ? path : "\(workingDirectory)/\(path)").split(separator: "/") where part != "." {
      if part == ".." { _ = parts.popLast() } else { parts.append(part) }
    }
    return "/" + parts.joined(separator: "/")
  }
}
