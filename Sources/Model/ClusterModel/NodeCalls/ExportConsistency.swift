/// Whether an exported archive shows its volume at one moment.
package enum ExportConsistency: Hashable, Sendable {
  case consistent
  /// Containers were able to write to the volume during the export.
  case live(reason: String)
}
