import ClusterModel
package import ClusterStore
package import ManagerCore
import NIOConcurrencyHelpers
package import Protection
import WarrenAPI
package import WarrenProto

/// Keeps a forecast of all nodes in the leader's memory, for `status`, and renews it after each change.
package final class Forecaster: Sendable {
  private struct Forecast {
    let stamp: ForecastInputs.Stamp
    let time: Timestamp
    let losses: [Warren_V1_NodeLoss]
  }

  /// The pause before a forecast, so that a burst of changes causes only one.
  private static let delay = Duration.milliseconds(250)
  /// How many times as long as a forecast took the loop then rests.
  private static let restFactor = 9
  private static let longestRest = Duration.seconds(20)
  /// How often to look whether a standby's state or an image's supply has changed. The store has no record of that.
  private static let pollInterval = Duration.seconds(2)
  private static let mostNodes = 20
  private static let mostEffects = 50

  package let imageShortages = ImageShortages()
  private let store: ClusterStore
  private let replicas: ReplicaMonitor
  private let last = NIOLockedValueBox<Forecast?>(nil)
  /// Keeps many requests from taking all of the leader's threads.
  private let turns = TurnQueue()

  package init(store: ClusterStore, replicas: ReplicaMonitor) {
    self.store = store
    self.replicas = replicas
  }

  private func inputs(_ view: StoreView) -> ForecastInputs {
    let now = store.now()
    var inputs = ForecastInputs(view, reports: replicas.reports(of: view.standbyGroups, now: now), now: now)
    inputs.imageShortages = imageShortages.byService
    return inputs
  }

  /// Computes a new forecast of one node.
  package func loss(_ request: Warren_V1_ForecastLossRequest, in view: StoreView) async throws -> Warren_V1_NodeLoss {
    let turn = await turns.enter()
    defer { turn.leave() }
    return try LossForecast.loss(
      of: request.nodeID, isDrain: request.drain, movesVolumes: request.moveVolumes, onlyHarm: request.onlyHarm,
      inputs(view))
  }

  /// The last forecast and its gaps, without waiting for a new one. Nil on one machine.
  package func summary(in view: StoreView) -> (summary: Warren_V1_LossSummary, gaps: [Warren_V1_ProtectionGap])? {
    guard view.nodes.count > 1 else { return nil }
    guard let forecast = last.withLockedValue({ $0 }) else { return (.with { $0.outdated = true }, []) }
    var summary = Warren_V1_LossSummary()
    summary.computedAt = forecast.time.wire
    summary.outdated = forecast.stamp != inputs(view).stamp
    summary.losses = forecast.losses.prefix(Self.mostNodes).map { loss in
      var loss = loss
      loss.effects = Array(loss.effects.prefix(Self.mostEffects))
      return loss
    }
    summary.omitted = UInt32(clamping: forecast.losses.count - Self.mostNodes)
    return (summary, Array(LossForecast.gaps(in: forecast.losses).prefix(Self.mostEffects)))
  }

  package func run(in loops: LoopContext) async {
    defer { last.withLockedValue { $0 = nil } }
    await LeaderLoop("forecast-losses", in: loops).run(wakingOn: ForecastInputs.changes) {
      guard store.view.nodes.count > 1 else { return .done }
      if last.withLockedValue({ $0?.stamp }) != inputs(store.view).stamp {
        try await loops.clock.sleep(for: Self.delay)
        return .again(after: try await renew(inputs(store.view), clock: loops.clock))
      }
      _ = try? await withDeadline(Self.pollInterval, clock: loops.clock) { [store] in
        try await store.watch(ForecastInputs.changes).changes.nextBatch()
      }
      return .again(after: .zero)
    }
  }

  /// - Returns: the rest that is due afterwards.
  private func renew(_ inputs: ForecastInputs, clock: any Clock<Duration>) async throws -> Duration {
    var losses: [Warren_V1_NodeLoss] = []
    var rest = Duration.zero
    for node in inputs.view.nodes.filter({ $0.state == .ready }).sorted(on: \.id) {
      let work = Stopwatch(clock)
      losses.append(try LossForecast.harm(ofLosing: node, inputs))
      rest += work.elapsed * Self.restFactor
      // A long forecast takes its rest as it goes, so that it does not hold a core for minutes.
      if rest > Self.longestRest {
        try await clock.sleep(for: rest - Self.longestRest)
        rest = Self.longestRest
      }
      try Task.checkCancellation()
    }
    let forecast = Forecast(stamp: inputs.stamp, time: inputs.now, losses: losses.filter { !$0.effects.isEmpty })
    last.withLockedValue { $0 = forecast }
    return rest
  }
}
