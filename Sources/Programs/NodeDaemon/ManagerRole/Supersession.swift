import ClusterModel
import Consensus
import Logging
import NIOConcurrencyHelpers

/// Stops this manager's part in Raft when it learns that the cluster was recovered or restored without it, and records
/// that in a `SupersededMark`. `Daemon` then stops the containers that write data (`SupersededWriters`).
final class Supersession: Sendable {
  private struct State {
    var log: RaftMember?
    var reason: WarrenError?
  }

  private let mark: SupersededMark
  private let logger: Logger
  private let state = NIOLockedValueBox(State())

  init(_ dataDirectory: String, logger: Logger) {
    mark = SupersededMark(dataDirectory)
    self.logger = logger
  }

  /// - Parameter manager: the address of a manager of the recovered cluster; may be empty.
  func heard(from manager: String) {
    let log: RaftMember? = state.withLockedValue { state in
      if state.reason != nil { return nil }
      state.reason = mark.error(by: manager)
      return state.log
    }
    do { try mark.write(by: manager) } catch { logger.error("superseded.not-noted", metadata: ["error": "\(error)"]) }
    log?.withdraw(because: mark.error(by: manager))
  }

  /// Attaches the Raft member. If this manager is already known to be superseded, the member withdraws at once.
  func attach(to log: RaftMember) {
    let reason = state.withLockedValue { state in
      state.log = log
      return state.reason
    }
    if let reason { log.withdraw(because: reason) }
  }
}
