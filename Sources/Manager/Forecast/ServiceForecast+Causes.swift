import ClusterModel
import ClusterStore
import DataRules
import Ingress
import ManagerCore
import Orchestration
import Protection
import WarrenAPI
import WarrenProto

/// Says why a service would stop or lose its data, and what removes that cause.
extension ServiceForecast {
  private struct Explanation {
    let cause: LossCause
    let reason: String
    let advice: String
  }

  private var before: StoreView { loss.before }
  private var node: NodeID { loss.node }

  func explain(_ effect: inout Warren_V1_LossEffect, leftBehind: [ClusterVolume]) {
    let explanation = effect.outcome == .startsEmpty ? explanation(of: leftBehind) : explanationOfStop()
    effect.cause = explanation.cause.rawValue
    effect.reason = explanation.reason.clipped(toBytes: 700)
    guard !isTiedByConstraint, !service.spec.declinesStandby(at: nil) else { return }
    effect.advice = explanation.advice
    let data = effect.outcome == .startsEmpty ? leftBehind : explanation.cause == .data ? pinnedData : []
    if !data.isEmpty, data.allSatisfy({ $0.kind == .anonymous && $0.standby == nil }), !wantsAuto {
      effect.advice += "; or, if that is a cache, 'x-warren: {disposable: true}'"
    }
    let hasReplicas = effect.outcome == .stops && service.spec.mode.replicas ?? 0 > 1
    effect.gap = !loss.isDrain && (hasReplicas || wantsAuto)
  }

  private func explanationOfStop() -> Explanation {
    if let record = loss.unserved[service.id] {
      return Explanation(
        cause: .data, reason: "\(node) has the files of \(record.name) on its own disk, and exports them",
        advice: "keep them on storage that survives that machine")
    }
    if let group = loss.fenced[service.id] {
      let reason = "node \(group.primary) would get a lease neither from the managers nor from its standby's node"
      return Explanation(cause: .lease, reason: reason, advice: "\(quorumAdvice), or use 'failover: manual'")
    }
    if isTiedByConstraint { return Explanation(cause: .constraint, reason: "only \(node) may run it", advice: "") }
    guard loss.keepsQuorum else {
      let reason = "without \(node), the managers have no quorum, and start nothing"
      return Explanation(cause: .quorum, reason: reason, advice: quorumAdvice)
    }
    if let task = wanted.first(where: { $0.isPlaced && $0.nodeID != node && after.causes[$0.id] == nil }) {
      let name = service.spec.name
      return Explanation(
        cause: .failing, reason: "\(task.displayName) on \(task.nodeID ?? "") does not serve",
        advice: service.isRolling ? "warren service rollback \(name)" : "see: warren service ps \(name)")
    }
    if !hasOtherNode, pinnedData.isEmpty { return noOtherNode }
    guard let task = wanted.first(where: { after.causes[$0.id] != nil }) ?? wanted.first else { return noOtherNode }
    if task.isPlaced, task.nodeID == node {
      if isJob {
        let reason = "\(task.displayName) is under way on \(node), and no other run starts while it may be alive"
        return Explanation(cause: .run, reason: reason, advice: "give it a job_timeout")
      }
      if let path = relativeRoots.first, pinnedData.isEmpty {
        let reason = "it reads \(path.path), which is too large for a deploy to copy, on \(node)"
        return Explanation(cause: .data, reason: reason, advice: "build those files into its image")
      }
      return explanation(ofWaiting: task)
    }
    let message = task.status.message
    switch after.causes[task.id] {
    case .data: return explanation(of: pinnedData, or: message)
    case .image where task.isPlaced:
      let reason = "node \(task.nodeID ?? "") cannot get the image \(task.spec.container.image)"
      return Explanation(cause: .image, reason: reason, advice: imageAdvice(on: task.nodeID ?? ""))
    case .image: return Explanation(cause: .image, reason: message, advice: "build it for the other nodes' platform")
    case .port: return Explanation(cause: .port, reason: message, advice: "publish another port, or add a node")
    case .room: return Explanation(cause: .room, reason: message, advice: "lower a reservation, or add a node")
    default: return Explanation(cause: .constraint, reason: message, advice: noOtherNode.advice)
    }
  }

  /// Why the task is not replaced, but waits on the lost node.
  private func explanation(ofWaiting task: ClusterTask) -> Explanation {
    let ties = after.view.ties(of: task).holding(against: .loss)
    guard ties.isEmpty else {
      let records = ties.compactMap(\.data).compactMap { after.view.volume($0.volumeID) }.map(after.view.outermost)
      return explanation(of: records.distinct(by: \.id).sorted(on: \.name))
    }
    let fit = Fit([task])
    let obstacles = activeWorkers.sorted(on: \.id).compactMap { fit.obstacle(on: $0) }
    guard obstacles.count < activeWorkers.count else {
      let reason = (["no other node can run it"] + obstacles.prefix(3)).joined(separator: "; ")
      return Explanation(cause: .constraint, reason: reason, advice: noOtherNode.advice)
    }
    let wait = "it waits for \(node), which may only be cut off and still"
    let written = (task.volumes + task.paths).compactMap { after.view.volume($0.volumeID) }
    guard task.writesSharedVolume, let record = written.first(where: { $0.options.isShared || $0.shared != nil }) else {
      let advice = "it must not run twice; once that machine is off, 'warren task stop' lets it start elsewhere"
      return Explanation(cause: .run, reason: "\(wait) run it", advice: advice)
    }
    let advice = SharedRecords.standbyAdvice(for: record, service)
    return Explanation(cause: .data, reason: "\(wait) write to \(record.name)", advice: advice)
  }

  private var otherWorkers: [ClusterNode] { before.nodes.filter { $0.id != node && $0.isWorker } }
  private var activeWorkers: [ClusterNode] { otherWorkers.filter { $0.state == .ready && $0.availability == .active } }
  private var hasOtherNode: Bool { activeWorkers.contains { !$0.isOutdated } }

  private func imageAdvice(on target: NodeID) -> String {
    let pull = "warren image pull \(service.spec.task.container.image) --node \(target)"
    switch loss.inputs.imageShortages[service.id]?.cause {
    case .registryAway: return "that node cannot reach the registry; when it can, run: \(pull)"
    case .refused: return "the registry refuses it; for the reason, run: \(pull)"
    case .pullPolicy: return "its pull policy is never, so run: \(pull)"
    case nil: break
    }
    guard let need = ImageNeed(of: service, in: before), let record = need.record else { return "run: \(pull)" }
    if !need.spareNodes(beside: record.nodes, in: before).isEmpty {
      return "wait for its spare copy; if none comes, look for image.not-sent in the leader's log"
    }
    return "let another node take a spare copy, which needs free space and no label \(ImageNeed.optOutLabel)=false; "
      + "or add a backup"
  }

  private var noOtherNode: Explanation {
    guard hasOtherNode else {
      let advice = otherWorkers.isEmpty ? "warren node add USER@HOST" : "bring back or activate another node"
      let upgrade = activeWorkers.compactMap(\.outdatedReason).min()
      return Explanation(cause: .room, reason: "no other node takes tasks", advice: upgrade ?? advice)
    }
    return Explanation(
      cause: .constraint, reason: "no other node that takes tasks meets its constraints, devices and platform",
      advice: "let another node meet them; see: warren service inspect \(service.spec.name)")
  }

  private var quorumAdvice: String {
    let absent = before.nodes.filter { $0.holdsLog && $0.id != node && !($0.state == .ready && !$0.isRebooting) }
    guard absent.isEmpty else { return "bring back \(absent.map(\.id).sorted().abridgedList)" }
    // Two managers would be worse than one: the loss of either ends the quorum.
    if before.nodes.count < 3 {
      return "get three machines, and make all managers: warren node add --manager USER@HOST"
    }
    return "run three managers: warren node promote NODE"
  }

  private func explanation(of data: [ClusterVolume], or message: String = "") -> Explanation {
    guard !data.isEmpty else {
      let reason = message.isEmpty ? "it is pinned to node \(node)" : message
      let name = service.spec.name
      let advice =
        service.spec.task.pin
        ? "remove its pin, if it keeps nothing on that node" : "see: warren service inspect \(name)"
      return Explanation(cause: .data, reason: reason, advice: advice)
    }
    let names = data.map { $0.isPath ? $0.path : "volume \($0.name)" }.abridged(to: 3)
    let place =
      data.needNoCopy
      ? "it waits for \(node), which may only be cut off and still write to \(names)" : "it needs \(names) on \(node)"
    let placement = StandbyPlacement(data, in: before)
    let stuck = data.lazy.compactMap { record in record.obstacleToStandby.map { "\(record.placeText): \($0)" } }.first
    let lasting = stuck ?? placement.obstacleToAuto ?? placement.lackOfNode(for: StandbyPolicy(), isLasting: true)
    let name = (placement.records.first ?? data[0]).argument
    let obstacle = data.lazy.compactMap { before.standbyGroup(of: $0.id) }.first.flatMap {
      loss.failoverObstacles[$0.id]
    }
    let isFenced = data.contains { before.standbyGroup(of: $0.id)?.policy.failover.hasFence == true }
    if placement.policy?.failover == .auto || isFenced && placement.records.needNoCopy {
      let group = data.lazy.compactMap { after.view.standbyGroup(of: $0.id) }.first
      if let short = group.flatMap({ FailoverRoom.shortage(of: $0, in: after.view, now: after.now) }),
        short.text == obstacle
      {
        let advice = short.cause == .port ? "publish another port" : "lower a reservation"
        return Explanation(
          cause: short.cause, reason: short.text, advice: "\(advice), or put the standby on another node")
      }
      let reason = "\(place), and would not fail over: \(lasting ?? obstacle ?? "the standby has no copy yet")"
      return Explanation(cause: .data, reason: reason, advice: "see: warren volume inspect \(name)")
    }
    var lack = placement.policy == nil ? "which has no standby" : "whose failover is manual"
    if placement.policy?.failover == .lossless { lack = "whose failover waits for a command if it loses writes" }
    let reason = data.needNoCopy ? place : "\(place), \(lack)"
    if let lasting {
      return Explanation(cause: .data, reason: reason, advice: "no automatic failover is possible: \(lasting)")
    }
    // A standby server that is in sync takes over by itself.
    let needsAuto =
      placement.database == nil || placement.records.count > 1 || placement.policy?.failover == .manual
      || [.off, .async].contains(placement.policy?.wal)
    if !needsAuto, placement.policy != nil {
      let advice = "wait until its standby server is in sync; see: warren volume inspect \(name)"
      return Explanation(cause: .data, reason: reason, advice: advice)
    }
    let cure =
      service.spec.stack == nil || placement.policy != nil
      ? "warren volume update \(name) --standby\(needsAuto ? " --failover auto" : "")"
      : "give the service 'x-warren: {standby: \(needsAuto ? "{failover: auto}" : "true")}'"
    return Explanation(cause: .data, reason: reason, advice: "\(cure); with that, \(StandbyPolicy.leaseCost)")
  }

  /// The service's data, or that of the services that it shares a network namespace with, on the lost node.
  private var pinnedData: [ClusterVolume] {
    let graph = DataGraph(after.view)
    let own = graph.users.filter { $0.service.id == service.id }.flatMap(\.localUses).map(\.record)
    let all = own + wanted.compactMap { graph.tieInNetwork(of: $0)?.data }.compactMap { after.view.volume($0.volumeID) }
    return all.map(graph.outermost).filter { $0.nodeID == node }.distinct(by: \.id).sorted(on: \.name)
  }

  private var uses: [DataGraph.Use] { DataGraph(before).users.filter { $0.service.id == service.id }.flatMap(\.uses) }

  /// A default of `auto` counts even where the cluster could only give it a manual standby.
  private var wantsAuto: Bool {
    uses.contains { use in
      let policy = use.writes ? service.spec.defaultStandby(at: use.target) : nil
      return [policy, before.outermost(use.record).standby].contains { $0?.failover == .auto }
    }
  }

  /// The relative paths on the lost node in which the service has a mount.
  private var relativeRoots: [ClusterVolume] {
    let paths = service.spec.task.container.mounts.compactMap(\.dataPath)
    return before.volumes.filter { record in
      record.kind == .relativePath && record.nodeID == node && paths.contains { $0.isWithin(record.path) }
    }.sorted(on: \.path)
  }

  /// Whether the owner's constraints allow only the lost node. A deploy adds one of its own for a relative path.
  private var isTiedByConstraint: Bool {
    if service.spec.task.placement.constraints.isEmpty { return false }
    let constraints = PathRecords(before.volumes).ownPlacement(of: service.spec.task).constraints
    return !constraints.isEmpty && before.workers(matching: constraints).map(\.id) == [node]
  }
}
