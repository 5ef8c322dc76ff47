/// A complete copy of a standby group's data on the standby's node.
package struct Replica: Hashable, Sendable {
  package var epoch: UInt64
  package var generation: UInt64
  /// When this copy was made or last confirmed, the primary was fenced: it could write only while it held a lease.
  package var isFenced = false
  /// The data ids that the copied volumes have on the primary.
  package var dataIDs: Set<String> = []
  /// The data ids that are single files. A promotion turns each into a directory that holds the file under its base
  /// name.
  package var fileDataIDs: Set<String> = []
  package var sizeBytes: Int64 = 0
  /// The last time at which the copy is known to have equalled the data, by the clock of the standby's node.
  package var confirmedAt = Timestamp.epoch
  /// The time from `confirmedAt` until the node sent this report, by a clock that cannot be set.
  package var age = Duration.zero
  /// The node has rebooted since `confirmedAt`, so `age` is based on its wall clock.
  package var isAgeEstimated = false

  package init(epoch: UInt64, generation: UInt64) {
    self.epoch = epoch
    self.generation = generation
  }

  /// The age, but at least the age by the caller's clock if it is an estimate. A node without a battery for its clock
  /// boots with an old date, and would underestimate it.
  package func age(now: Timestamp) -> Duration { isAgeEstimated ? max(age, now - confirmedAt) : age }
}
