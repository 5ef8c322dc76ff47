/// How far a restored store has caught up with the nodes' notes. See docs/design/data.md.
package struct DataRecovery: Hashable, Sendable {
  /// The time of the restored state. The store knows everything that the nodes noted before it.
  package var since: Timestamp
  /// The workers that may have newer data, and have not answered yet. The restore is over when none is left.
  package var awaited: Set<NodeID> = []
  /// The workers that are not asked again.
  package var answered: Set<NodeID> = []
  /// The keys whose directory the operator has chosen while workers were awaited.
  package var chosen: Set<DataKey> = []

  package init(since: Timestamp) { self.since = since }

  /// Whether the key's directory may still change, because a node has not answered since the restore.
  package func isOpen(_ key: DataKey) -> Bool { !awaited.isEmpty && !chosen.contains(key) }
}
