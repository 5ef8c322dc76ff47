/// The changes that wake a watcher: those of some kinds, as in `[.node, .task]`, or those that pass a test.
///
/// Name what is wanted, never what is ignored, so that a new kind concerns no existing watcher.
package struct StoreFilter: Sendable {
  let matches: @Sendable (StoreChange) -> Bool

  /// - Parameter test: runs under the store's lock, so it must not read the store.
  package static func matching(_ test: @escaping @Sendable (StoreChange) -> Bool) -> Self { Self(matches: test) }
}

extension StoreFilter: ExpressibleByArrayLiteral {
  package init(arrayLiteral kinds: StoreObjectKind...) { matches = { kinds.contains($0.kind) } }
}
