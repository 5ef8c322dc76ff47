import ClusterModel

/// Sees every transaction of one API call before it is proposed, whichever code makes it.
package protocol TransactionReviewer: Sendable {
  /// See `StoreTransaction.caller`.
  var caller: String { get }

  /// Called for each attempt that changes something. It may add to the transaction, or refuse it.
  func review(_ transaction: inout StoreTransaction) throws
  /// The transaction that was reviewed last has been stored.
  func committed()
}

extension ClusterStore {
  @TaskLocal package static var reviewer: (any TransactionReviewer)?
}

extension StoreTransaction {
  /// What it does to each object that it changes.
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
