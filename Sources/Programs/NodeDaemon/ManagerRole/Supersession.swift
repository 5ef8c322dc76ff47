import ClusterModel
import Consensus
import Logging
import NIOConcurrencyHelpers

/// Handles the news that the cluster was recovered or restored without this manager: writes a `SupersededMark` and
/// withdraws from Raft. `Daemon` then stops the `SupersededWriters`.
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

  /// Sets the Raft member to withdraw, and withdraws it at once if the news has already arrived.
  func attach(to log: RaftMember) {
    let reason = state.withLockedValue { state in
      state.log = log
      return state.reason
    }
    if let reason { log.withdraw(because: reason) }
  }
}
