package import HashTreeCollections

/// The objects of one kind, indexed by ID and by their unique keys.
///
/// The table is a persistent hash tree: a copy is free, and a later change copies only the path to the changed leaf.
package struct StoreTable<Object: StoreObject>: Sendable {
  /// Boxes an object. A change copies up to 32 siblings on each level of the tree, and this makes each a reference and
  /// not a whole object.
  package final class Row: Sendable, Equatable {
    let object: Object

    init(_ object: Object) { self.object = object }

    package static func == (left: Row, right: Row) -> Bool { left.object == right.object }
  }

  private var rows: TreeDictionary<Object.ID, Row> = [:]
  private var names: TreeDictionary<String, Object.ID> = [:]

  package subscript(id: Object.ID) -> Object? { rows[id]?.object }

  package func named(_ name: String) -> Object? { names[name.lowercased()].flatMap { self[$0] } }

  /// Returns the ID of the object that holds a unique key, unless that is `object` itself.
  func owner(of key: String, other object: Object) -> Object.ID? { names[key].flatMap { $0 == object.id ? nil : $0 } }

  /// Frees the keys of a replaced or removed object, except those that another object has already taken over.
  private mutating func release(_ keys: [String], of id: Object.ID) {
    for key in keys where names[key] == id { names[key] = nil }
  }

  mutating func set(_ object: Object) {
    let (old, new) = (rows.updateValue(Row(object), forKey: object.id)?.object.uniqueKeys ?? [], object.uniqueKeys)
    if old == new { return }
    release(old, of: object.id)
    for key in new { names[key] = object.id }
  }

  mutating func remove(_ id: Object.ID) { release(rows.removeValue(forKey: id)?.object.uniqueKeys ?? [], of: id) }
}

/// The objects, in no particular order.
extension StoreTable: Collection {
  package typealias Index = TreeDictionary<Object.ID, Row>.Index

  package var startIndex: Index { rows.startIndex }
  package var endIndex: Index { rows.endIndex }
  package var count: Int { rows.count }

  package subscript(position: Index) -> Object { rows[position].value.object }

  package func index(after position: Index) -> Index { rows.index(after: position) }

  package func makeIterator() -> some IteratorProtocol<Object> { rows.lazy.map { $0.value.object }.makeIterator() }
}

extension StoreTable: Equatable {
  /// Compares only the rows, because the name index is derived from them.
  package static func == (left: Self, right: Self) -> Bool { left.rows == right.rows }
}
