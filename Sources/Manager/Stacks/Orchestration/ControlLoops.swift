package import ClusterModel
package import ClusterStore
package import Logging
package import ManagerCore
import Metrics
import Orchestration
import ServiceLifecycle

/// The orchestrator and the scheduler at work: they wake when the store changes, and by a timer only where a back-off
/// ends.
package actor ControlLoops: Service {
  private let context: LoopContext
  private let now: @Sendable () -> Timestamp
  /// Only records failures: the agenda retries each service by itself, so that one delays no other.
  private let loop: LeaderLoop
  private let duration = Timer(label: "warren_reconcile_duration_seconds")
  private let postponements = Counter(label: "warren_reconcile_postponed_total")

  private var agenda = Agenda()
  private var postponedServices: Set<ServiceID> = []
  private var isPlacementPostponed = false
  /// The earliest timer that is running.
  private var timer: Timestamp?

  /// How long a service whose changes could not be stored is left alone.
  private static let retryDelay: Duration = .seconds(1)
  /// After a pass they rest for as long as it took, up to this.
  private static let longestRest: Duration = .milliseconds(100)

  /// - Parameters:
  ///   - term: the leadership that this serves; nil where there is but one.
  ///   - clock: for waiting; it must go at the pace of `now`.
  package init(
    store: ClusterStore, term: UInt64? = nil, clock: any Clock<Duration> = .continuous,
    now: @escaping @Sendable () -> Timestamp, failures: LoopFailures = LoopFailures(), logger: Logger
  ) {
    self.now = now
    context = LoopContext(store: store, term: term, clock: clock, failures: failures, logger: logger)
    loop = LeaderLoop("schedule-tasks", in: context)
  }

  /// Runs until cancelled, shut down, or the store closes.
  package func run() async throws {
    let (signals, signal) = AsyncStream.makeWakeUps()
    await withTaskCancellationOrGracefulShutdownHandler {
      await withDiscardingTaskGroup { group in
        group.addTask { await self.followStore(signal) }
        for await _ in signals {
          let worked = await work()
          if let delay = startTimer() {
            group.addTask { [clock = context.clock] in
              try? await clock.sleep(for: delay)
              await self.timerEnded()
              signal.yield()
            }
          }
          // A pass looks at all tasks, however few are new: in a burst fewer and larger ones get further, and leave
          // processor time for calls. Not by `clock`, since it is about this machine's time.
          if let worked { try? await Task.sleep(for: min(worked, Self.longestRest)) }
        }
        group.cancelAll()
      }
    } onCancelOrGracefulShutdown: {
      signal.finish()
    }
  }

  private func followStore(_ signal: AsyncStream<Void>.Continuation) async {
    while !Task.isCancelled {
      let (view, changes) = context.store.watch(.matching(\.concernsControlLoops))
      agenda.begin(with: view.nodes, view.services)
      _ = consume view
      signal.yield()
      do {
        while true {
          let events = try await changes.nextBatch()
          if events.isEmpty { return signal.finish() }
          for event in events { for change in event.changes { agenda.note(change) } }
          signal.yield()
        }
      } catch {
        // This reader fell behind, or the state was replaced: look at everything again.
        context.logger.warning("loops.restarted", metadata: ["reason": "\(error)"])
      }
    }
  }

  /// Does what is due. What cannot be stored now is tried again later.
  /// - Returns: how long that took; nil when nothing was due.
  private func work() async -> Duration? {
    let (services, placement) = agenda.take(now: now()) { context.store.view.services.map(\.id) }
    if services.isEmpty, !placement { return nil }
    let start = ContinuousClock.now
    do {
      try await reconcile(services, placement: placement)
    } catch let error as WarrenError where [.unavailable, .resourceExhausted, .cancelled].contains(error.code) {
      // The store takes nothing at all for the moment.
      postpone(services, placement: placement, error)
    } catch {
      // One service's trouble must not be all services': each gets a transaction of its own.
      for service in services {
        do { try await reconcile([service], placement: false) } catch { postpone([service], placement: false, error) }
      }
      do { try await reconcile([], placement: true) } catch { postpone([], placement: true, error) }
    }
    let taken = ContinuousClock.now - start
    duration.recordNanoseconds(taken.nanoseconds)
    return taken
  }

  private func reconcile(_ services: [ServiceID], placement: Bool) async throws {
    var rest = services
    var placement = placement
    while true {
      let reconciler = Reconciler(now: now(), newID: { .random() }, budget: TransactionBudget())
      let outcome = try await context.store.update(in: context.term) { transaction in
        try AddressRules.admitNodesToNetwork(in: &transaction)
        var outcome = try reconciler.run(rest, placement: placement, in: &transaction)
        if try AddressRules.assignAddresses(services: services, in: &transaction) { outcome.hasMore = true }
        return outcome
      }
      for (service, wakeAt) in outcome.done { agenda.wake(service, at: wakeAt) }
      if let time = outcome.placeAgainAt { agenda.wakePlacement(at: time) }
      for (service, error) in outcome.failed { postpone([service], placement: false, error) }
      postponedServices.subtract(outcome.done.keys)
      if placement, !outcome.hasMore { isPlacementPostponed = false }
      if postponedServices.isEmpty, !isPlacementPostponed { loop.recordSuccess() }
      rest.removeAll { outcome.done.keys.contains($0) || outcome.failed.keys.contains($0) }
      if !outcome.hasMore { return }
      placement = true
    }
  }

  private func postpone(_ services: [ServiceID], placement: Bool, _ error: any Error) {
    postponements.increment()
    postponedServices.formUnion(services)
    if placement { isPlacementPostponed = true }
    loop.recordFailure(error, metadata: ["services": "\(services.prefix(3).map(\.rawValue)), \(services.count) in all"])
    let later = now() + Self.retryDelay
    for service in services { agenda.wake(service, at: later) }
    if placement { agenda.wakePlacement(at: later) }
  }

  /// How long to sleep until the next back-off ends; nil when a timer that is running ends early enough.
  private func startTimer() -> Duration? {
    guard let wake = agenda.nextWake, timer.map({ wake < $0 }) ?? true else { return nil }
    timer = wake
    return max(wake - now(), .milliseconds(1))
  }

  private func timerEnded() { timer = nil }
}
