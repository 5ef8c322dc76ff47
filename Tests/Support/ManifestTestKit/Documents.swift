import ClusterModel
import Testing

@testable import Manifests

/// Reads texts as if they were files in a directory.
struct Documents {
  var environment: [String: String] = [:]
  /// By path.
  var files: [String: String] = [:]

  var reader: DocumentReader {
    DocumentReader(
      environment: { [environment] in environment[$0] },
      readFile: { [files] path throws(WarrenError) in files[path].map { Array($0.utf8) } })
  }

  func read(_ texts: (name: String, text: String)...) throws -> DocumentSet {
    try reader.read(texts.map { DocumentSource(name: $0.name, directory: "dir", text: $0.text) })
  }

  /// The texts as the files of the stack `shop`.
  func stack(_ texts: String..., name: String? = "shop", directory: String = "dir", profiles: [String] = []) throws
    -> DocumentSet
  {
    var reader = reader
    reader.profiles = profiles
    return try reader.readStack(
      name, from: texts.enumerated().map { DocumentSource(name: "f\($0).yaml", directory: directory, text: $1) })
  }

  /// The only service.
  func spec(_ text: String) throws -> ServiceSpec {
    let set = try read(("f.yaml", text))
    #expect(set.unsupported.isEmpty && set.warnings.isEmpty && set.services.count == 1, "\(set)")
    return try #require(set.services.first).spec
  }

  /// What is said of a text that is refused.
  func refusal(_ text: String, name: String = "f.yaml") throws -> String {
    let error = #expect(throws: DocumentError.self) { try read((name, text)) }
    return try #require(error).description
  }
}
