/// A whole copy of a group's data on the standby's node.
package struct Replica: Hashable, Sendable {
  package var epoch: UInt64
  package var generation: UInt64
  /// The primary needed a lease to write when this copy was made or last confirmed.
  package var isFenced = false
  /// On the primary.
  package var dataIDs: Set<String> = []
  /// Those that are one file. Each is promoted to a directory that holds the file under its base name.
  package var fileDataIDs: Set<String> = []
  package var sizeBytes: Int64 = 0
  /// The last moment at which it is known to have equalled the data, by the clock of the standby's node.
  package var confirmedAt = Timestamp.epoch
  /// The time from that moment until the node answered, by a clock that cannot be set.
  package var age = Duration.zero
  /// The node has booted since, so `age` rests on its date.
  package var isAgeEstimated = false

  package init(epoch: UInt64, generation: UInt64) {
    self.epoch = epoch
    self.generation = generation
  }

  /// Checks an estimate against the caller's date, because a node without a battery boots with an old one.
  package func age(now: Timestamp) -> Duration { isAgeEstimated ? max(age, now - confirmedAt) : age }
}
