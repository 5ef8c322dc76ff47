/// A git checkout on a node that `stack follow` makes passes over.
package struct Follower: Hashable, Sendable {
  package struct Problem: Hashable, Sendable {
    package var reason: String
    /// Whether the remote is at fault, and not the checkout.
    package var isOfFetch: Bool
    package var since: Timestamp

    package init(_ reason: String, isOfFetch: Bool, since: Timestamp) {
      self.reason = reason
      self.isOfFetch = isOfFetch
      self.since = since
    }
  }

  /// How far `lastPassAt` may be behind. Most passes find nothing, and should not write to the Raft log.
  package static let lag = Duration.seconds(15 * 60)

  package var checkout: String
  /// The time between passes; nil if no timer was enabled.
  package var interval: Duration?
  /// The options that the timer was enabled with. A pass by hand has them too, so that it is no less careful.
  package var rehearses = false
  package var wrapper = ""
  /// The wrappers that replace `wrapper` for single stacks. An empty one means none.
  package var stackWrappers: [String: String] = [:]
  package var lastPassAt: Timestamp
  /// Why the last pass could not update the checkout.
  package var problem: Problem?

  package init(checkout: String, lastPassAt: Timestamp) {
    self.checkout = checkout
    self.lastPassAt = lastPassAt
  }
}
