/// Whether an exported archive captures its volume at a single point in time.
package enum ExportConsistency: Hashable, Sendable {
  case consistent
  /// Containers were able to write to the volume during the export. Only a node before 0.9.0 sends such an archive.
  case live(reason: String)

  package static func refusal(because reason: String) -> WarrenError {
    WarrenError(
      .failedPrecondition,
      "the export has failed, since it would not be of one moment; \(reason); export it with --stop")
  }
}
