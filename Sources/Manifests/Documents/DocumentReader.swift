import ClusterModel
import Foundation

/// Turns files into services. Everything that can be wrong without asking a manager is found here.
package struct DocumentReader {
  /// Of the process.
  let environment: (String) -> String?
  /// Nil when there is no such file.
  let readFile: (String) throws(WarrenError) -> [UInt8]?
  var isDirectory: (String) -> Bool = { _ in false }
  var workingDirectory = "/"
  /// Instead of the `.env` beside a Compose file.
  package var environmentFiles: [String] = []
  /// Instead of those of `COMPOSE_PROFILES`.
  package var profiles: [String] = []

  /// Reads this process's environment and the file system.
  package static var system: DocumentReader {
    DocumentReader(
      environment: { name in getenv(name).map { String(cString: $0) } }, readFile: ApplyFiles.bytes(of:),
      isDirectory: ApplyFiles.isDirectory, workingDirectory: FileManager.default.currentDirectoryPath)
  }

  /// Each document by itself, with the names that it has.
  /// - Throws: the first thing that is wrong, with where it is.
  package func read(_ sources: [DocumentSource]) throws -> DocumentSet {
    let reading = ComposeReading(self, sources)
    return try reading.explainingErrors {
      for source in sources {
        let documents = try source.documents()
        if documents.isEmpty { throw DocumentError(Place(file: source.name), "there is no service in it; begin with name: NAME and image: IMAGE") }
        for document in documents {
          guard document.isMapping else { throw document.error("a document is one service, or a Compose file: a mapping, as in name: web") }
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

  /// All documents as one Compose file, with the stack's name in front of theirs.
  /// - Parameter name: nil for the one that Compose would use.
  package func readStack(_ name: String?, from sources: [DocumentSource]) throws -> DocumentSet {
    try withStack(name, from: sources) { file in
      file.reading.set.stack = file.project.name
      try file.declare()
      try file.reading.set.validate()
      return file.reading.set
    }
  }

  /// The same as one Compose file in JSON, merged and with its variables expanded.
  package func mergedJSON(_ name: String?, from sources: [DocumentSource]) throws -> String {
    try withStack(name, from: sources) { try $0.json() }
  }

  private func withStack<Result>(_ name: String?, from sources: [DocumentSource], _ body: (ComposeFile) throws -> Result) throws -> Result {
    let reading = ComposeReading(self, sources)
    return try reading.explainingErrors {
      let documents = try sources.flatMap { try $0.documents() }
      return try body(ComposeFile(documents, directory: sources.first?.directory ?? ".", name: name, reading))
    }
  }

  /// The files that Compose would read here: https://docs.docker.com/compose/how-tos/environment-variables/envvars/#compose_file
  package func defaultComposeFiles() throws -> [String] {
    let variables = try ComposeReading(self, []).scope(in: ".", environmentFiles: environmentFiles, lookup: environment).variables
    if let list = variables.lookup("COMPOSE_FILE"), !list.isEmpty { return list.split(separator: ":").map(String.init) }
    let names = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"]
    for depth in 0...workingDirectory.split(separator: "/").count {
      let first = { (names: [String]) in try names.map { String(repeating: "../", count: depth) + $0 }.first { try readFile($0) != nil } }
      guard let file = try first(names) else { continue }
      return [file] + [try first(names.map { $0.replacing(".y", with: ".override.y") })].compactMap(\.self)
    }
    throw WarrenError(.invalidArgument, "there is no compose.yaml or docker-compose.yml in this directory or above it; name a file with -c")
  }

  /// The variables of a file as `docker run --env-file` reads it.
  package func variables(inRawFile path: String) throws -> [String] {
    guard let bytes = try readFile(path) else { throw WarrenError(.invalidArgument, "the env file \(path) does not exist; check the path") }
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
