extension Sequence {
  @inlinable package func sorted(on key: (Element) -> some Comparable) -> [Element] { sorted { key($0) < key($1) } }

  /// The first element of each key.
  @inlinable package func indexed<Key: Hashable>(by key: (Element) -> Key) -> [Key: Element] {
    Dictionary(map { (key($0), $0) }) { first, _ in first }
  }

  /// The first element of each key, in their order.
  package func distinct<Key: Hashable>(by key: (Element) -> Key) -> [Element] {
    var seen: Set<Key> = []
    return filter { seen.insert(key($0)).inserted }
  }
}
