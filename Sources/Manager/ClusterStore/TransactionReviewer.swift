import ClusterModel

/// A hook that inspects every transaction made during an API call, before the transaction is proposed to Raft.
package protocol TransactionReviewer: Sendable {
  /// See `StoreTransaction.caller`.
  var caller: String { get }

  /// Called for each attempt of a transaction that has changes. The reviewer may add changes, or throw to refuse them.
  func review(_ transaction: inout StoreTransaction) throws
  /// Called after the most recently reviewed transaction has been stored.
  func committed()
}

extension ClusterStore {
  @TaskLocal package static var reviewer: (any TransactionReviewer)?
}

extension StoreTransaction {
  /// The old and new value of each object that the transaction changes.
  package var changes: [StoreChange] {
    touched.compactMap { key in
      func change<Object: StoreObject>(_: Object.Type) -> StoreChange? {
        let old = base[keyPath: Object.table][Identifier(key.id)]
        let new = view[keyPath: Object.table][Identifier(key.id)]
        return old == new ? nil : Object.storeCases.change(old, new)
      }
      return change(key.kind.objectType)
    }
  }
}
