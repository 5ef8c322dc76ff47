package import ClusterModel
package import ClusterStore
import ManagerCore
import WarrenAPI
package import WarrenProto

/// Says what the loss of a node would do. It runs the leader's own planner, scheduler and failover rules on a copy of
/// the store, so it cannot disagree with them. Pure. See docs/design/forecast.md.
package enum LossForecast {
  /// - Throws: `notFound` for an unknown node, and `failedPrecondition` for one that is down.
  package static func loss(
    of name: String, isDrain: Bool = false, movesVolumes: Bool = false, onlyHarm: Bool = false, _ inputs: ForecastInputs
  ) throws -> Warren_V1_NodeLoss {
    let node = try inputs.view.findNode(name)
    guard node.state == .ready else {
      throw WarrenError(.failedPrecondition, "node \(node.id) is down already; for what that has done: warren status")
    }
    if onlyHarm { return try harm(ofLosing: node, isDrain: isDrain, movesVolumes: movesVolumes, inputs) }
    let loss = try NodeLoss(of: node, isDrain: isDrain, movesVolumes: movesVolumes, inputs)
    return try message(loss, services: Array(inputs.view.services))
  }

  /// What the loss would stop, or start without its data.
  static func harm(
    ofLosing node: ClusterNode, isDrain: Bool = false, movesVolumes: Bool = false, _ inputs: ForecastInputs
  ) throws
    -> Warren_V1_NodeLoss
  {
    struct Jobs { let ids: [ServiceID] }
    let loss = try NodeLoss(of: node, isDrain: isDrain, movesVolumes: movesVolumes, inputs)
    let jobs = inputs.view.services.derived { Jobs(ids: $0.filter { $0.spec.schedule != nil }.map(\.id)) }
    let exposed = loss.touched.union(jobs.ids).compactMap(inputs.view.service)
    var message = try message(loss, services: exposed)
    message.effects.removeAll { $0.outcome < .startsEmpty }
    return message
  }

  private static func message(_ loss: NodeLoss, services: [ClusterService]) throws -> Warren_V1_NodeLoss {
    var effects = try services.compactMap { try ServiceForecast($0, loss)?.effect }
    let byName = Dictionary(effects.map { ($0.name, $0) }) { first, _ in first }
    for index in effects.indices {
      let needed = dependencies(of: effects[index].name, in: loss.before)
      effects[index].awaits = needed.filter { byName[$0]?.outcome == .stops && byName[$0]?.kind == "service" }.sorted()
    }
    effects += EntranceForecast(loss: loss, services: byName).effects
    return .with {
      $0.nodeID = loss.node.rawValue
      $0.keepsQuorum = loss.keepsQuorum
      $0.effects = effects.sorted { ($1.outcome, $1.kind, $0.name) < ($0.outcome, $0.kind, $1.name) }
      if loss.isDrain { $0.drainObstacles = drainObstacles(among: $0.effects, in: loss.before) }
    }
  }

  /// A line for each replicated service that a drain would stop, or that would keep or leave its data on the node.
  private static func drainObstacles(among effects: [Warren_V1_LossEffect], in view: StoreView) -> [String] {
    let lines = effects.compactMap { effect -> String? in
      guard ["service", "job"].contains(effect.kind), view.service(named: effect.name)?.spec.mode != .global else {
        return nil
      }
      return switch effect.outcome {
      case .stays: "\(effect.name) would stay: \(effect.reason)"
      case .startsEmpty: "\(effect.name) would start without its data: \(effect.reason)"
      // A job's forecast is that of its next run, which may have no node for other reasons.
      case .stops where effect.kind == "service": "\(effect.name) would stop: \(effect.reason)"
      default: nil
      }
    }
    return Array(lines.prefix(20))
  }

  /// The services that this one depends on, directly or through others.
  private static func dependencies(of name: String, in view: StoreView) -> Set<String> {
    var found: Set<String> = []
    var open = [name]
    while let next = open.popLast() {
      open += (view.service(named: next)?.spec.startsAfter ?? []).filter { found.insert($0).inserted }
    }
    return found
  }

  /// One gap for each service that asked to survive, and would not.
  /// - Parameter namesNode: false before the tasks are placed, since they may get other nodes than in the forecast.
  package static func gaps(in losses: [Warren_V1_NodeLoss], namesNode: Bool = true) -> [Warren_V1_ProtectionGap] {
    let found = losses.flatMap { loss in loss.effects.filter(\.gap).map { (node: loss.nodeID, effect: $0) } }
    return found.distinct(by: \.effect.name).sorted(on: \.effect.name).map { node, effect in
      let harm = effect.outcome == .stops ? "stop" : "start without its data"
      let acceptance = effect.stack.isEmpty ? "a constraint to that node" : "'x-warren: {standby: false}'"
      return .with {
        $0.kind = "would-not-survive"
        $0.subject = effect.name
        let loss = namesNode ? "\(node) were lost: \(effect.reason)" : "one node were lost (cause: \(effect.cause))"
        $0.summary = "\(effect.name) would \(harm) if \(loss)"
        $0.nextStep = "\(effect.advice); to accept this instead: \(acceptance)"
      }
    }
  }

  /// The gaps that a deploy opens. A standby that only lacks its first copy is no gap here.
  /// - Parameter services: those that the deploy has changed.
  package static func gaps(
    openedBy services: [ServiceID], before: StoreView, after: StoreView, now: Timestamp
  ) throws -> [Warren_V1_ProtectionGap] {
    func gaps(in view: StoreView) throws -> [Warren_V1_ProtectionGap] {
      let inputs = try ForecastInputs(expectedAfterDeployOf: services, in: view, now: now)
      let losses = try nodesWithPossibleGaps(in: inputs.view).map { try harm(ofLosing: $0, inputs) }
      return Self.gaps(in: losses, namesNode: false)
    }
    guard after.nodes.count > 1, !services.isEmpty else { return [] }
    let new = try gaps(in: after)
    let old = new.isEmpty ? [] : try gaps(in: before).map(\.subject)
    return new.filter { !old.contains($0.subject) }
  }

  /// Spares a deploy most of the forecast: replicas on two nodes survive either, unless they need a lease.
  private static func nodesWithPossibleGaps(in view: StoreView) -> [ClusterNode] {
    var nodes = Set(view.standbyGroups.flatMap { [$0.primary, $0.standbyNode] })
    for service in view.services where service.spec.mode.replicas ?? 0 > 1 {
      let places = Set(view.wantedTasks(of: service).filter(\.status.isServing).map(\.nodeID))
      if places.count == 1 { nodes.formUnion(places) }
    }
    return view.nodes.filter { $0.state == .ready && nodes.contains($0.id) }.sorted(on: \.id)
  }
}
