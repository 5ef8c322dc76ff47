import ClusterModel
package import ClusterStore
import Consensus
package import Raft
package import RaftStorage

/// The cluster's state outside a running manager.
package enum StoredState {
  /// What a log holds that nobody has open: its snapshot, and all entries after it, be they known to be committed or
  /// not.
  /// - Throws: `.dataLoss` when they cannot be understood.
  package static func view(snapshot: (index: LogIndex, data: [UInt8])?, entries: [Entry]) throws -> StoreView {
    let store = ClusterStore(now: { .epoch })
    let machine = SessionStateMachine(store)
    if let snapshot { try machine.restore(snapshot.data, index: snapshot.index) }
    _ = try machine.apply(entries)
    return store.view
  }

  /// What a log is known to have committed.
  /// - Throws: `.dataLoss` when it is damaged.
  package static func view(committedIn storage: any MemberStorage) throws -> StoreView {
    let snapshot = try storage.readSnapshot().map { (index: $0.info.index, data: $0.data) }
    let entries = try storage.readEntries(after: snapshot?.index ?? 0, byteLimit: .max)
    return try view(snapshot: snapshot, entries: entries.filter { $0.index <= storage.hardState.commit })
  }

  /// What a log begins with whose state is to be `view`.
  package static func snapshot(of view: StoreView) throws -> [UInt8] {
    try SessionStateMachine(ClusterStore(view: view)).snapshot()()
  }
}
