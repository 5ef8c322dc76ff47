extension Collection where Element: Comparable & CustomStringConvertible {
  /// The elements as a sorted list, shortened to fit in a summary.
  package var abridgedList: String { abridged(to: 8) }

  package func abridged(to limit: Int) -> String {
    let shown = sorted().prefix(limit).map(\.description).joined(separator: ", ")
    return count > limit ? "\(shown) and \(count - limit) more" : shown
  }
}
