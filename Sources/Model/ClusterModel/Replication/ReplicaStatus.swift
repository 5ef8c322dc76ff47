/// What one node knows about the copies of one group.
package struct ReplicaStatus: Hashable, Sendable {
  package struct Progress: Hashable, Sendable {
    package var doneBytes: Int64
    package var totalBytes: Int64

    package init(doneBytes: Int64, totalBytes: Int64) {
      self.doneBytes = doneBytes
      self.totalBytes = totalBytes
    }
  }

  package var group: String
  /// From the standby's node, once it has a whole copy.
  package var replica: Replica?
  /// From the primary: why the last copy failed, on either node. Empty after a success.
  package var problem = ""
  /// From the primary, while it sends.
  package var progress: Progress?
  /// From the primary: for how long the last copy froze the writers.
  package var frozenFor = Duration.zero
  /// From the primary: the problem is a lack of disk space, on either node.
  package var isOutOfRoom = false
  /// From the primary.
  package var verification = ReplicaVerification()
  /// From either node: the data whose file system is read-only or has shut down.
  package var unwritableDataIDs: Set<String> = []

  package init(group: String) { self.group = group }
}
