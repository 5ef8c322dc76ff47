package import ClusterStore
package import Logging

/// The dependencies that all of the leader's loops share during one Raft term.
package struct LoopContext: Sendable {
  package let store: ClusterStore
  /// The leader's term. Writes made with this term are refused once the leader is deposed.
  package var term: UInt64?
  package var clock: any Clock<Duration> = .continuous
  var failures = LoopFailures()
  package let logger: Logger

  package init(
    store: ClusterStore, term: UInt64? = nil, clock: any Clock<Duration> = .continuous,
    failures: LoopFailures = LoopFailures(), logger: Logger
  ) {
    self.store = store
    self.term = term
    self.clock = clock
    self.failures = failures
    self.logger = logger
  }
}
