import ClusterModel
import Testing

@testable import Manifests

/// Reads texts as if they were files in a directory.
struct Documents {
  var environment: [String: String] = [:]
  /// The text of each file, by path.
  var files: [String: String] = [:]

  var reader: DocumentReader {
    DocumentReader(
      environment: { [environment] in environment[$0] },
      readFile: { [files] path throws(WarrenError) in files[path].map { Array($0.utf8) } })
  }

  func read(_ texts: (name: String, text: String)...) throws -> DocumentSet {
    try reader.read(texts.map { DocumentSource(name: $0.name, directory: "dir", text: $0.text) })
  }

  /// Reads the texts as the Compose files of a stack, by default `shop`.
  func stack(_ texts: String..., name: String? = "shop", directory: String = "dir", profiles: [String] = []) throws
    -> DocumentSet
  {
    var reader = reader
    reader.profiles = profiles
    return try reader.readStack(
      name, from: texts.enumerated().map { DocumentSource(name: "f\($0).yaml", directory: directory, text: $1) })
  }

  /// Reads a text that declares exactly one service, and returns its spec.
  func spec(_ text: String) throws -> ServiceSpec {
    let set = try read(("f.yaml", text))
    #expect(set.unsupported.isEmpty && set.warnings.isEmpty && set.services.count == 1, "\(set)")
    return try #require(set.services.first).spec
  }

  /// The error message for a text that must be refused.
  func refusal(_ text: String, name: String = "f.yaml") throws -> String {
    let error = #expect(throws: DocumentError.self) { try read((name, text)) }
    return try #require(error).description
  }
}
