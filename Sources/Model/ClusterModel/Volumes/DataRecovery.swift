/// Tracks which nodes have reported their data since the cluster's state was restored. See docs/design/data.md.
package struct DataRecovery: Hashable, Sendable {
  /// When the restored state was saved. The store already knows of all data that the nodes recorded before then.
  package var since: Timestamp
  /// The workers that may have newer data, and have not answered yet. The restore is over when none is left.
  package var awaited: Set<NodeID> = []
  /// The workers that have answered, and are not asked again.
  package var answered: Set<NodeID> = []
  /// The keys for which the operator has chosen a directory without waiting for the remaining workers.
  package var chosen: Set<DataKey> = []

  package init(since: Timestamp) { self.since = since }

  /// Whether a node that has not reported since the restore could still turn out to have newer data for `key`.
  package func isOpen(_ key: DataKey) -> Bool { !awaited.isEmpty && !chosen.contains(key) }
}
