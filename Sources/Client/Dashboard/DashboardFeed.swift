/// A stream of updates that a dashboard page subscribes to. Every page subscribes to `cluster`. A page may add one feed
/// for its current view, and one for its charts.
package enum DashboardFeed: Sendable, Equatable {
  case cluster, overview, peers, volumes, events
  case service(String)
  case stack(String)
  /// Follows a service's log. With `search`, it instead sends the existing lines that match, and does not follow.
  case logs(service: String, search: String?)
  case stackLogs(String, search: String?)
  case history(days: Int, service: String?, stack: String?)

  init?(_ name: Substring, of target: String?, search: String?) {
    switch (name, target) {
    case ("cluster", _): self = .cluster
    case ("overview", _): self = .overview
    case ("peers", _): self = .peers
    case ("volumes", _): self = .volumes
    case ("events", _): self = .events
    case ("service", let service?): self = .service(service)
    case ("stack", let stack?): self = .stack(stack)
    case ("logs", let service?): self = .logs(service: service, search: search)
    case ("stack-logs", let stack?): self = .stackLogs(stack, search: search)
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
