package import ClusterModel

/// Why an archive is being read. Error messages are worded to match.
package enum ArchiveUse: Sendable {
  case volumeImport
  case copy

  var command: String { self == .copy ? "warren service cp - SERVICE:DIR" : "warren volume import NAME -" }

  package func badArchive(_ problem: String, _ advice: String) -> WarrenError {
    let outcome = self == .copy ? "the copy is incomplete" : "nothing was imported"
    return WarrenError(.invalidArgument, "the archive \(problem); \(outcome); \(advice)")
  }
}
