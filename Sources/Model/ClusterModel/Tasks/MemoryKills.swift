/// A count of the processes that the kernel killed for lack of memory while their container kept running.
package struct MemoryKills: Hashable, Sendable {
  package var attempt: Int
  /// The number of kills in the container of `attempt`.
  package var count: Int
  /// When the node noticed the last kill.
  package var lastAt: Timestamp

  package init(attempt: Int, count: Int, lastAt: Timestamp) {
    self.attempt = attempt
    self.count = count
    self.lastAt = lastAt
  }
}
