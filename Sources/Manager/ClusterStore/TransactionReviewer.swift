import ClusterModel

/// A hook that sees every transaction of one API call before it is proposed, whichever code runs the transaction.
package protocol TransactionReviewer: Sendable {
  /// See `StoreTransaction.caller`.
  var caller: String { get }

  /// Called for each attempt that changes something. It may add to the transaction, or throw to refuse it.
  func review(_ transaction: inout StoreTransaction) throws
  /// Called when the transaction that was reviewed last has been stored.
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
