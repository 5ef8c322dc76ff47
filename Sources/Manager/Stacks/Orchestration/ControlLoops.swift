package import ClusterModel
package import ClusterStore
package import Logging
package import ManagerCore
import Metrics
import Orchestration
import ServiceLifecycle

/// Runs the orchestrator and the scheduler whenever the store changes, or a planned wait such as a back-off ends.
package actor ControlLoops: Service {
  private let context: LoopContext
  private let now: @Sendable () -> Timestamp
  /// Used only to record failures. Retries go through `agenda`, which retries each service separately, so that one
  /// service does not delay another.
  private let loop: LeaderLoop
  private let duration = Timer(label: "warren_reconcile_duration_seconds")
  private let postponements = Counter(label: "warren_reconcile_postponed_total")

  private var agenda = Agenda()
  private var postponedServices: Set<ServiceID> = []
  private var isPlacementPostponed = false
  /// When the earliest running timer fires.
  private var timer: Timestamp?

  /// How long to wait before retrying a service whose changes could not be stored.
  private static let retryDelay: Duration = .seconds(1)
  /// After each pass, the loops pause for as long as the pass took, up to this limit.
  private static let longestRest: Duration = .milliseconds(100)

  /// - Parameters:
  ///   - term: the leadership term that the loops serve; nil if the leader never changes.
  ///   - clock: used for waiting; it must advance at the pace of `now`.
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
          if agenda.hasBacklog { signal.yield() }
          if let delay = startTimer() {
            group.addTask { [clock = context.clock] in
              try? await clock.sleep(for: delay)
              await self.timerEnded()
              signal.yield()
            }
          }
          // Pause, so that a burst of changes is handled in fewer passes. Each pass reads all nodes, so this leaves
          // more CPU time for API calls. The pause uses real time, not `clock`, since it limits real CPU use.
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
      let (view, changes) = context.store.watch(.matching { $0.concernsControlLoops })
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
        // The watch fell behind, or the state was replaced, so start over and look at everything again.
        context.logger.warning("loops.restarted", metadata: ["reason": "\(error)"])
      }
    }
  }

  /// Plans and schedules the tasks of the services that are due. Changes that cannot be stored are retried later.
  /// - Returns: how long the pass took; nil when nothing was due.
  private func work() async -> Duration? {
    let store = context.store
    let (services, placement) = agenda.take(
      now: now(), onNode: { store.view.tasks(onNode: $0).map(\.serviceID) }, all: { store.view.services.map(\.id) })
    if services.isEmpty, !placement { return nil }
    let start = ContinuousClock.now
    do {
      try await reconcile(services, placement: placement)
    } catch let error as WarrenError where [.unavailable, .resourceExhausted, .cancelled].contains(error.code) {
      // The store accepts no writes at the moment.
      postpone(services, placement: placement, error)
    } catch {
      // Retry each service in a transaction of its own, so that one failing service does not block the others.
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

  /// Returns the delay for a new timer; nil if no wake-up is planned, or an existing timer fires early enough.
  private func startTimer() -> Duration? {
    guard let wake = agenda.nextWake, timer.map({ wake < $0 }) ?? true else { return nil }
    timer = wake
    return max(wake - now(), .milliseconds(1))
  }

  private func timerEnded() { timer = nil }
}
