import ClusterModel
package import ClusterStore
package import Logging
import Metrics

/// Repeats a piece of the leader's work. A pass that throws is retried, and the failure is logged and counted.
package struct LeaderLoop: Sendable {
  package enum Next {
    case done
    case again(after: Duration)
    /// Repeats at a fixed interval, for a periodic check. See `Clock.tick(every:)`.
    case tick(every: Duration)
  }

  private let key: LoopFailures.Key
  private let context: LoopContext
  private let backoff: ExponentialBackoff
  private let counter: Counter

  /// - Parameters:
  ///   - name: the loop's name. It becomes a metric's label, so it must come from a fixed set.
  ///   - subject: distinguishes loops of the same name that run at the same time.
  ///   - retryDelay: a fixed delay that replaces the exponential backoff. Set it if a failover or a task is waiting.
  package init(_ name: String, of subject: String = "", in context: LoopContext, retryDelay: Duration? = nil) {
    key = LoopFailures.Key(loop: name, subject: subject)
    self.context = context
    backoff = ExponentialBackoff((retryDelay ?? .seconds(2))...(retryDelay ?? .seconds(30)))
    counter = Counter(label: "warren_leader_loop_failures_total", dimensions: [("loop", name)])
  }

  /// Calls `pass` immediately and then repeatedly, until it returns `.done` or the task is cancelled.
  /// - Parameter filter: if given, each matching store change restarts the loop after `.done`, until the store closes.
  package func run(
    wakingOn filter: StoreFilter? = nil, isolation: isolated (any Actor)? = #isolation,
    _ pass: () async throws -> Next
  ) async {
    var delays = backoff
    while !Task.isCancelled {
      // Start watching before the pass, so that a change during the pass is not missed.
      let changes = filter.map { context.store.watch($0).changes }
      var next: Next
      do {
        next = try await pass()
        recordSuccess()
        delays.reset()
      } catch {
        recordFailure(error)
        next = .again(after: delays.next())
      }
      switch next {
      case .again(.zero): continue
      case .again(let delay): try? await context.clock.sleep(for: delay)
      case .tick(let interval): try? await context.clock.tick(every: interval)
      // A watch throws when it has missed changes, so an error also triggers a pass.
      case .done: guard let changes, (try? await changes.nextBatch())?.isEmpty != true else { return }
      }
    }
  }

  /// Records a failed pass. Code that runs passes on its own timer, without `run`, must call this method and
  /// `recordSuccess` itself.
  package func recordFailure(_ error: any Error, metadata: Logger.Metadata = [:]) {
    if Task.isCancelled { return }
    counter.increment()
    guard let count = context.failures.add(error, to: key, in: context) else { return }
    var fields = fields(failures: count).merging(metadata) { $1 }
    fields["reason"] = "\(error)"
    context.logger.warning("loop.failed", metadata: fields)
  }

  package func recordSuccess() {
    guard let streak = context.failures.remove(key) else { return }
    context.logger.notice("loop.recovered", metadata: fields(failures: streak.count))
  }

  private func fields(failures: Int) -> Logger.Metadata {
    var fields: Logger.Metadata = ["loop": "\(key.loop)", "failures": "\(failures)"]
    if !key.subject.isEmpty { fields["of"] = "\(key.subject)" }
    return fields
  }
}
