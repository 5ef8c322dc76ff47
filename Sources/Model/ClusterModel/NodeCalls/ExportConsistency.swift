/// Whether an exported archive captures its volume at a single point in time.
package enum ExportConsistency: Hashable, Sendable {
  case consistent
  /// Containers were able to write to the volume during the export.
  case live(reason: String)
}
