import ClusterStore
import Logging

/// What the loops of one leadership share.
struct LoopContext: Sendable {
  let store: ClusterStore
  /// Writes in it are refused once the leader is deposed.
  var term: UInt64?
  var clock: any Clock<Duration> = .continuous
  var failures = LoopFailures()
  let logger: Logger
}
