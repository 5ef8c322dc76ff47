package import ClusterModel

/// The changes of one transaction. Reads see the base view plus those changes. Nothing is stored until
/// `ClusterStore.update` commits them.
package struct StoreTransaction {
  /// The base view with this transaction's changes.
  package private(set) var view: StoreView
  package let base: StoreView
  /// The objects that were put, removed or checked, without duplicates, in order of first use.
  private(set) var touched: [StoreObjectKey] = []
  private var known: Set<StoreObjectKey> = []
  /// The API caller, in the form of `AuditRecord.caller`; empty for the cluster's own work.
  package var caller = ""

  package init(base: StoreView) {
    self.base = base
    view = base
  }

  /// Adds or replaces an object. Its `meta.version` must be 0 to add it, or must match the stored version to replace
  /// it. Putting an unchanged object writes nothing.
  ///
  /// The store sets the version and the timestamps.
  /// - Throws: `WarrenError` `.conflict` if the caller's copy is stale or the object is gone; `.alreadyExists` if its
  ///   ID or its name is taken.
  package mutating func put<Object: StoreObject>(_ object: Object) throws {
    let table = view[keyPath: Object.table]
    try checkVersion(of: object, current: table[object.id])
    for key in object.uniqueKeys {
      guard let owner = table.owner(of: key, other: object) else { continue }
      throw WarrenError(
        .alreadyExists,
        "\(Object.objectKind) \(key) already exists (id \(owner)). Choose another name, or remove that one first."
      )
    }
    touch(object.key)
    view.set(object)
  }

  /// Raises the cluster's feature level, or throws if a manager does not support `level`. Call it before storing
  /// anything that the previous release would misread.
  package mutating func raiseFeatureLevel(to level: FeatureLevel) throws {
    guard var cluster = view.cluster, cluster.featureLevel < level else { return }
    try level.require(ofManagersAmong: view.nodes)
    // Make the transaction conflict if a manager reports a different level before the commit. A joining manager also
    // causes a conflict, because joining writes the cluster object.
    for manager in base.nodes where manager.holdsLog { touch(manager.key) }
    cluster.featureLevel = level
    try put(cluster)
  }

  /// Removes an object. Throws if the object does not exist, or if the version of `object` is stale.
  package mutating func remove<Object: StoreObject>(_ object: Object) throws {
    guard let current = view[keyPath: Object.table][object.id] else { throw Self.gone(object) }
    try checkVersion(of: object, current: current)
    touch(object.key)
    view.remove(current)
  }

  /// Adds an object to the transaction's read set without changing it. If the object changes before the commit, the
  /// transaction conflicts and runs again.
  package mutating func check<Object: StoreObject>(_ object: Object) throws {
    guard let current = base[keyPath: Object.table][object.id] else { throw Self.gone(object) }
    try checkVersion(of: object, current: current)
    touch(object.key)
  }

  /// Whether this transaction has already put, removed or checked the object.
  package func hasChanged(_ object: some StoreObject) -> Bool { known.contains(object.key) }

  private mutating func touch(_ key: StoreObjectKey) {
    if known.insert(key).inserted { touched.append(key) }
  }

  private func checkVersion<Object: StoreObject>(of object: Object, current: Object?) throws {
    guard let current else {
      if object.meta.version != 0 { throw Self.gone(object) }
      return
    }
    if object.meta.version == current.meta.version { return }
    if object.meta.version == 0 { throw WarrenError(.alreadyExists, "\(object.key) already exists. Use another id.") }
    throw WarrenError(
      .conflict,
      "\(object.key) was changed by someone else (you have version \(object.meta.version), it is at \(current.meta.version)). Read it again and repeat the change."
    )
  }

  private static func gone(_ object: some StoreObject) -> WarrenError {
    WarrenError(
      object.meta.version == 0 ? .notFound : .conflict,
      "\(object.key) does not exist (any more). List again to see what does.")
  }
}
