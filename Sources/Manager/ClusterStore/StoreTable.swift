import ClusterModel
package import HashTreeCollections

/// The objects of one kind, indexed by ID and by their unique keys.
///
/// The table is a persistent hash tree: a copy is free, and a later change copies only the path to the changed leaf.
///
/// The underlying dictionaries are deliberately not generic over `Object`. Other modules call the table without
/// specialization, so generic dictionaries would look up type metadata at every step.
package struct StoreTable<Object: StoreObject>: Sendable {
  /// Stores an object by reference. A change copies up to 32 entries on each level of the tree, and copying a reference
  /// is cheaper than copying an object.
  private final class Row: Sendable {
    let object: Object

    init(_ object: Object) { self.object = object }
  }

  /// The rows by object ID. The values are type-erased, but each is a `Row`.
  package typealias Rows = TreeDictionary<String, any AnyObject & Sendable>

  private var rows: Rows = [:]
  /// The ID for each unique key.
  private var names: TreeDictionary<String, String> = [:]

  private static func object(in row: Rows.Value) -> Object { unsafeDowncast(row, to: Row.self).object }

  package subscript(id: Object.ID) -> Object? { rows[id.rawValue].map(Self.object) }

  package func named(_ name: String) -> Object? { names[name.lowercased()].flatMap { self[Identifier($0)] } }

  /// Returns the ID of the object that holds a unique key, unless that is `object` itself.
  func owner(of key: String, other object: Object) -> Object.ID? {
    names[key].flatMap { $0 == object.id.rawValue ? nil : Identifier($0) }
  }

  /// Frees the keys of a replaced or removed object, except those that another object has already taken over.
  private mutating func release(_ keys: [String], of id: Object.ID) {
    for key in keys where names[key] == id.rawValue { names[key] = nil }
  }

  mutating func set(_ object: Object) {
    let old = rows.updateValue(Row(object), forKey: object.id.rawValue).map(Self.object)?.uniqueKeys ?? []
    let new = object.uniqueKeys
    if old == new { return }
    release(old, of: object.id)
    for key in new { names[key] = object.id.rawValue }
  }

  mutating func remove(_ id: Object.ID) {
    release(rows.removeValue(forKey: id.rawValue).map(Self.object)?.uniqueKeys ?? [], of: id)
  }
}

/// The objects, in no particular order.
extension StoreTable: Collection {
  package typealias Index = Rows.Index

  package struct Iterator: IteratorProtocol {
    fileprivate var rows: Rows.Iterator

    package mutating func next() -> Object? { rows.next().map { StoreTable.object(in: $0.value) } }
  }

  package var startIndex: Index { rows.startIndex }
  package var endIndex: Index { rows.endIndex }
  package var count: Int { rows.count }

  package subscript(position: Index) -> Object { Self.object(in: rows[position].value) }

  package func index(after position: Index) -> Index { rows.index(after: position) }

  package func makeIterator() -> Iterator { Iterator(rows: rows.makeIterator()) }
}

extension StoreTable: Equatable {
  /// Compares only the rows, because the name index is derived from them.
  package static func == (left: Self, right: Self) -> Bool {
    left.count == right.count
      && left.rows.allSatisfy { id, row in
        right.rows[id].map { $0 === row || object(in: $0) == object(in: row) } == true
      }
  }
}
