/// A complete copy of a standby group's data on the standby's node.
package struct Replica: Hashable, Sendable {
  package var epoch: UInt64
  package var generation: UInt64
  /// Whether the primary was fenced when this copy was made or last confirmed. A fenced primary can write only while it
  /// holds a lease.
  package var isFenced = false
  /// The data ids that the copied volumes have on the primary.
  package var dataIDs: Set<String> = []
  /// The data ids whose data is a single file. A promotion turns each into a directory that holds the file under its
  /// base name.
  package var fileDataIDs: Set<String> = []
  package var sizeBytes: Int64 = 0
  /// The last time at which the copy is known to have matched the primary's data, by the clock of the standby's node.
  package var confirmedAt = Timestamp.epoch
  /// The time from `confirmedAt` until the node sent this report, measured by a monotonic clock.
  package var age = Duration.zero
  /// Whether `age` is based on the node's wall clock, because the node has rebooted since `confirmedAt`.
  package var isAgeEstimated = false

  package init(epoch: UInt64, generation: UInt64) {
    self.epoch = epoch
    self.generation = generation
  }

  /// The copy's age. If the node could only estimate it, the result is at least the age by the caller's clock: a node
  /// whose clock has no battery boots with an old date, and would underestimate the age.
  package func age(now: Timestamp) -> Duration { isAgeEstimated ? max(age, now - confirmedAt) : age }
}
