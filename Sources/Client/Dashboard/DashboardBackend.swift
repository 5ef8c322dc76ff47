/// The cluster, as the dashboard reads and changes it.
package protocol DashboardBackend: Sendable {
  typealias Send = @Sendable (_ event: String, _ json: String) async -> Void

  /// Sends the feed's events until it is cancelled.
  func follow(_ feed: DashboardFeed, send: @escaping Send) async
  func perform(_ action: DashboardAction, on target: String) async throws
}

/// A feed that a page subscribes to: always `cluster`, at most one more for its view, and one for its charts.
package enum DashboardFeed: Sendable, Equatable {
  case cluster, peers, volumes, events, protection
  case service(String)
  case logs(service: String)
  case stackLogs(String)
  case history(days: Int, service: String?, stack: String?)

  init?(_ name: Substring, of target: String?) {
    switch (name, target) {
    case ("cluster", _): self = .cluster
    case ("peers", _): self = .peers
    case ("volumes", _): self = .volumes
    case ("events", _): self = .events
    case ("protection", _): self = .protection
    case ("service", let service?): self = .service(service)
    case ("logs", let service?): self = .logs(service: service)
    case ("stack-logs", let stack?): self = .stackLogs(stack)
    default:
      guard let target, let match = name.wholeMatch(of: /(service|stack)-history-(1|7|30)/), let days = Int(match.2)
      else {
        return nil
      }
      self = .history(
        days: days, service: match.1 == "service" ? target : nil, stack: match.1 == "stack" ? target : nil)
    }
  }
}

package enum DashboardAction: Sendable, Equatable {
  case scale(UInt32)
  /// 0 is the previous revision.
  case rollBack(to: UInt64)
  case restart, promote, drain, activate

  init?(_ name: Substring, value: String?) {
    switch (name, value.flatMap { UInt32($0) }) {
    case ("scale", let replicas?): self = .scale(replicas)
    case ("rollback", let revision?): self = .rollBack(to: UInt64(revision))
    case ("restart", _): self = .restart
    case ("promote", _): self = .promote
    case ("drain", _): self = .drain
    case ("activate", _): self = .activate
    default: return nil
    }
  }
}
