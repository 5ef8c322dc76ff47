/// The progress of comparing a restored store with the nodes' own notes about their data. See docs/design/data.md.
package struct DataRecovery: Hashable, Sendable {
  /// The time of the restored state. Everything that the nodes noted before this time is already in the store.
  package var since: Timestamp
  /// The workers that may have newer data, and have not answered yet. The restore is over when none is left.
  package var awaited: Set<NodeID> = []
  /// The workers that have answered, and are not asked again.
  package var answered: Set<NodeID> = []
  /// The keys for which the operator has chosen a directory without waiting for the remaining workers.
  package var chosen: Set<DataKey> = []

  package init(since: Timestamp) { self.since = since }

  /// Whether the key's directory may still change, because a node has not answered since the restore.
  package func isOpen(_ key: DataKey) -> Bool { !awaited.isEmpty && !chosen.contains(key) }
}
