extension Sequence {
  @inlinable package func sorted(on key: (Element) -> some Comparable) -> [Element] { sorted { key($0) < key($1) } }

  /// A dictionary by key. If several elements have the same key, the first is kept.
  @inlinable package func indexed<Key: Hashable>(by key: (Element) -> Key) -> [Key: Element] {
    Dictionary(map { (key($0), $0) }) { first, _ in first }
  }

  /// The elements in their original order, keeping only the first element with each key.
  package func distinct<Key: Hashable>(by key: (Element) -> Key) -> [Element] {
    var seen: Set<Key> = []
    return filter { seen.insert(key($0)).inserted }
  }
}
