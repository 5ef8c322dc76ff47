import HashTreeCollections

/// Tracks the order in which objects were first stored, so that the oldest can be evicted.
struct StoreAges<ID: Hashable & Sendable>: Sendable {
  private var byNumber: TreeDictionary<UInt64, ID> = [:]
  private var first: UInt64 = 0
  private var next: UInt64 = 0

  var oldest: ID? { byNumber[first] }
  var count: Int { byNumber.count }

  /// The IDs, oldest first.
  var ordered: some Sequence<ID> { (first..<next).lazy.compactMap { byNumber[$0] } }

  /// Appends a new object (`old` is nil) or removes a deleted one (`new` is nil). An updated object keeps its place.
  /// Removal is linear in the number of older objects.
  mutating func move(_ old: ID?, to new: ID?) {
    if old == nil, let new {
      byNumber[next] = new
      next += 1
    } else if new == nil, let number = (first..<next).first(where: { byNumber[$0] == old }) {
      byNumber[number] = nil
      while first < next, byNumber[first] == nil { first += 1 }
    }
  }
}

extension StoreAges: Equatable {
  /// Compares only the order, because the numbering restarts when a snapshot is loaded.
  static func == (left: Self, right: Self) -> Bool { left.ordered.elementsEqual(right.ordered) }
}
