import ClusterModel
import ClusterStore
import DataRules
import ManagerCore
import Orchestration
import WarrenAPI
import WarrenProto

/// Reads one service's or job's verdict off its tasks before and after a node's loss.
struct ServiceForecast {
  let service: ClusterService
  let loss: NodeLoss
  let after: Simulation
  /// The tasks that serve now. For a job, none.
  private let serving: [ClusterTask]
  /// The tasks that are meant to run afterwards. For a job, its next run, or the run that blocks it.
  let wanted: [ClusterTask]

  var isJob: Bool { service.spec.schedule != nil }

  /// Nil if the service is not running now, so that the loss takes nothing from it.
  init?(_ service: ClusterService, _ loss: NodeLoss) throws {
    guard service.isMeantToRun, !service.isDormant, Drill.stack(labelled: service.spec.labels) == nil else {
      return nil
    }
    self.service = service
    self.loss = loss
    if service.spec.schedule != nil {
      serving = []
      after = try loss.nextRun(of: service)
      wanted = after.view.runs(ofService: service.id).filter { !$0.isOneOff && !$0.status.state.isTerminal }
      return
    }
    let placed = loss.before.placedTasks(of: service).filter { $0.isMeantToRun && loss.before.isReady($0.nodeID) }
    serving = placed.filter(\.status.isServing)
    if serving.isEmpty, !placed.contains(where: { $0.nodeID == loss.node }) { return nil }
    after = loss.after
    wanted = after.view.wantedTasks(of: service).filter { !$0.status.state.isTerminal }
  }

  var effect: Warren_V1_LossEffect {
    var effect = Warren_V1_LossEffect()
    effect.kind = isJob ? "job" : "service"
    effect.name = service.spec.name
    effect.stack = service.spec.stack ?? ""
    let running = wanted.filter { $0.status.isServing && after.view.isReady($0.nodeID) }
    let started = running.filter { task in !serving.contains { $0.id == task.id } }
    effect.nodeIds = Set(started.compactMap(\.nodeID?.rawValue)).sorted()
    effect.outcome = verdict(running: running, started: started)
    switch effect.outcome {
    case .stops, .startsEmpty: explain(&effect, leftBehind: started.flatMap(dataLeftBehind))
    case .failsOver:
      guard let group = loss.failedOver[service.id], !loss.before.volumes(of: group).needNoCopy else { break }
      let replica = loss.inputs.standbys[group.id]?.replica
      let notKept = replica?.walAge == nil ? [] : loss.inputs.standbys[group.id]?.notKept ?? []
      if !notKept.isEmpty { effect.reason = "it does not keep \(notKept.joined(separator: " or "))" }
      if replica.map(group.isInSync) == true { break }
      let age = Duration.seconds((replica?.age.components.seconds ?? 0) + 1)
      let countsFromLog = replica.map { $0.walAge == $0.age } == true
      effect.writesAtStake = (countsFromLog ? age : max(group.policy.interval, age)).wire
    case .stays:
      let ties = running.filter { $0.nodeID == loss.node }.flatMap { after.view.ties(of: $0).holding(against: .drain) }
      effect.reason = "\(ties.first?.text ?? "it runs") on \(loss.node)"
    case .serves, .moves: effect.reason = remarks(running: running, started: started).joined(separator: "; ")
    }
    return effect
  }

  private func verdict(running: [ClusterTask], started: [ClusterTask]) -> LossVerdict {
    if running.isEmpty || loss.fenced[service.id] != nil || loss.unserved[service.id] != nil { return .stops }
    if loss.isDrain, running.contains(where: { $0.nodeID == loss.node }) { return .stays }
    if running.count > started.count { return loss.isDrain && !started.isEmpty ? .moves : .serves }
    if started.contains(where: { !dataLeftBehind(by: $0).isEmpty }) { return .startsEmpty }
    return loss.failedOver[service.id] != nil ? .failsOver : isJob ? .serves : .moves
  }

  private func dataLeftBehind(by task: ClusterTask) -> [ClusterVolume] {
    let left = task.dataFindings.filter { $0.kind == .dataLeftBehind && $0.node == loss.node }
    return left.compactMap { loss.before.volume(named: $0.object.name) }
  }

  /// What an operator would want to know about a service that survives.
  private func remarks(running: [ClusterTask], started: [ClusterTask]) -> [String] {
    if isJob {
      let mayHang = !loss.isDrain && wanted.contains { $0.run?.timeout == .zero }
      return mayHang ? ["without a job_timeout, a run that is lost with its node blocks all later ones"] : []
    }
    var remarks: [String] = []
    if running.count < serving.count { remarks.append("with \(running.count) of its \(serving.count) replicas") }
    if let note = started.first(where: { !dataLeftBehind(by: $0).isEmpty }) {
      remarks.append("\(note.displayName) starts without \(dataLeftBehind(by: note).map(\.placeText).abridgedList)")
    }
    let ports = serving.filter { $0.nodeID == loss.node }.flatMap(\.spec.ports).filter { !$0.isMesh }
    if let port = ports.first { remarks.append("its port \(port.hostPort) is no longer open on \(loss.node)") }
    return remarks
  }
}
