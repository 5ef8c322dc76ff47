import ClusterModel
package import ClusterStore
import Consensus
package import Raft
package import RaftStorage

/// Reads and writes the cluster's state while no manager is running on it.
package enum StoredState {
  /// Returns the state of a closed log: its snapshot and all later entries, whether or not they are known to be
  /// committed.
  /// - Throws: `.dataLoss` if they cannot be decoded.
  package static func view(snapshot: (index: LogIndex, data: [UInt8])?, entries: [Entry]) throws -> StoreView {
    let store = ClusterStore(now: { .epoch })
    let machine = SessionStateMachine(store)
    if let snapshot { try machine.restore(snapshot.data, index: snapshot.index) }
    _ = try machine.apply(entries)
    return store.view
  }

  /// Returns the state up to the log's known commit index.
  /// - Throws: `.dataLoss` if the log is damaged.
  package static func view(committedIn storage: any MemberStorage) throws -> StoreView {
    let snapshot = try storage.readSnapshot().map { (index: $0.info.index, data: $0.data) }
    let entries = try storage.readEntries(after: snapshot?.index ?? 0, byteLimit: .max)
    return try view(snapshot: snapshot, entries: entries.filter { $0.index <= storage.hardState.commit })
  }

  /// Encodes `view` as the initial snapshot of a new log.
  package static func snapshot(of view: StoreView) throws -> [UInt8] {
    try SessionStateMachine(ClusterStore(view: view)).snapshot()()
  }
}
