/// Whether an exported archive shows its volume at one moment.
package enum ExportConsistency: Hashable, Sendable {
  case consistent
  /// Containers could write while it was read.
  case live(reason: String)
}
