/// A complete copy of a standby group's data on the standby's node.
package struct Replica: Hashable, Sendable {
  package var epoch: UInt64
  package var generation: UInt64
  /// Whether the primary could write only while holding a lease, at the time this copy was made or last confirmed. The
  /// primary's fence enforces that restriction.
  package var isFenced = false
  /// The data ids that the copied volumes have on the primary.
  package var dataIDs: Set<String> = []
  /// The ids of the copied bind mounts that are single files. On failover, each becomes a directory that contains the
  /// file under its base name.
  package var fileDataIDs: Set<String> = []
  package var sizeBytes: Int64 = 0
  /// The last time at which the copy is known to have matched the primary's data, by the clock of the standby's node.
  package var confirmedAt = Timestamp.epoch
  /// The time from `confirmedAt` until the node sent this report, measured by a monotonic clock.
  package var age = Duration.zero
  /// Whether `age` is based on the node's wall clock, because the node has rebooted since `confirmedAt`.
  package var isAgeEstimated = false
  /// Equal to `age` if the copy is that of a standby server. With 0.8.0, the age of the log that continues the copy.
  package var walAge: Duration?
  /// The primary's last report to the node of the standby server.
  package var commits: CommitState?
  /// The time of the earlier copy that the node keeps because a writer fails. See `SoundCopy`.
  package var soundAt: Timestamp?

  package init(epoch: UInt64, generation: UInt64) {
    self.epoch = epoch
    self.generation = generation
  }

  /// The copy's age. If the node only estimated it, the age by the caller's clock is a lower bound, because a machine
  /// without a clock battery boots with an old date and would underestimate the age.
  package func age(now: Timestamp) -> Duration { isAgeEstimated ? max(age, now - confirmedAt) : age }

  /// The name under which a part of the standby of this volume or path is in the trash.
  package static func trashName(of name: String, _ suffix: Substring) -> String {
    (name.split { !($0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_")) } + [suffix]).joined(separator: "-")
  }
}
