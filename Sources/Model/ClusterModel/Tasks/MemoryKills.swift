/// The processes that the kernel has killed for memory while their container lived on.
package struct MemoryKills: Hashable, Sendable {
  package var attempt: Int
  /// In the container of that attempt.
  package var count: Int
  /// When the node noticed the last one.
  package var lastAt: Timestamp

  package init(attempt: Int, count: Int, lastAt: Timestamp) {
    self.attempt = attempt
    self.count = count
    self.lastAt = lastAt
  }
}
