/// Selects the changes that wake a watcher: by kind, as in `[.node, .task]`, or by a predicate.
///
/// List the kinds that are wanted, never those that are ignored, so that a new kind wakes no existing watcher.
package struct StoreFilter: Sendable {
  let matches: @Sendable (StoreChange) -> Bool

  /// - Parameter test: runs under the store's lock, so it must not read the store. Pass a closure: a key path is
  ///   interpreted at run time, for every change.
  package static func matching(_ test: @escaping @Sendable (StoreChange) -> Bool) -> Self { Self(matches: test) }
}

extension StoreFilter: ExpressibleByArrayLiteral {
  package init(arrayLiteral kinds: StoreObjectKind...) { matches = { kinds.contains($0.kind) } }
}
