import ClusterModel
import ClusterStore
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension StoreEvent {
  /// The events that `warren events` shows for these changes.
  var userEvents: [Warren_V1_Event] {
    var caller = ""
    for case .auditRecord(nil, let record?) in changes { caller = record.caller }
    return changes.flatMap { change -> [Warren_V1_Event] in
      switch change {
      case .service(let old, let new): Self.events(of: old, new)
      case .task(let old, let new): Self.incidents(of: old, new) + Self.events(of: old, new)
      case .node(let old, let new): Self.events(of: old, new)
      case .cluster(nil, let new?): [.make(.cluster, "created", id: new.id.rawValue)]
      case .secret(let old, let new): Self.events(of: old, new)
      case .network(nil, let new?): [.make(.network, "created", id: new.id.rawValue, name: new.name)]
      case .network(let old?, nil): [.make(.network, "removed", id: old.id.rawValue, name: old.name)]
      case .volume(let old, let new): Self.events(of: old, new)
      case .stackDeploy(nil, let new?): [.make(new)]
      case .stack(let old?, let new): Self.events(of: old, new)
      case .image(nil, let new?): [.make(.image, "loaded", id: new.id.rawValue, node: new.nodes.first)]
      case .image(let old?, nil): [.make(.image, "removed", id: old.id.rawValue, message: "no node has a copy")]
      case .operation(let old, let new?) where old?.state != new.state: [.make(new)]
      case .backupRecord(let old, let new?): Self.events(of: old, new)
      default: []
      }
    }.map { event in
      var event = event
      event.at = at.wire
      event.index = index
      if event.caller.isEmpty { event.caller = caller }
      return event
    }
  }

  /// The record of a stack that is down remains, and an `up` with the same files adds no deploy to it.
  private static func events(of old: ClusterStack, _ new: ClusterStack?) -> [Warren_V1_Event] {
    func exists(_ stack: ClusterStack) -> Bool { stack.deleting || !stack.members.isEmpty }
    guard let new, exists(new) else { return exists(old) ? [.make(.stack, "removed", id: old.name)] : [] }
    guard new.downDeploy < old.downDeploy, new.deploys.last == old.downDeploy else { return [] }
    return [.make(.stack, "deployed", id: new.name, message: "deploy \(old.downDeploy) again")]
  }

  private static func events(of old: ClusterService?, _ new: ClusterService?) -> [Warren_V1_Event] {
    guard let service = new ?? old else { return [] }
    func event(_ action: String, _ message: String = "") -> [Warren_V1_Event] {
      var event = Warren_V1_Event.make(
        .service, action, id: service.id.rawValue, name: service.spec.name, message: message)
      event.stack = service.spec.stack ?? ""
      return [event]
    }
    guard let new else { return event("removed") }
    guard let old else { return event("created") }
    if new.deleting, !old.deleting { return event("deleting") }
    var events: [Warren_V1_Event] = []
    if case (.replicated(let before), .replicated(let after)) = (old.spec.mode, new.spec.mode), before != after {
      events += event("scaled", "replicas \(before) → \(after)")
    }
    if new.control.isStopped != old.control.isStopped {
      events += event(new.control.isStopped ? "stopped" : "started")
    } else if new.control.generation != old.control.generation, !new.control.isStopped {
      events += event("restarted")
    }
    if new.revision != old.revision {
      let isRollback = new.rollout?.kind == .rollback
      return events
        + event(
          isRollback ? "rolling-back" : "updated", "revision \(new.revision)" + (new.rollout.map(\.reasonText) ?? ""))
    }
    if let rollout = new.rollout, rollout.state != old.rollout?.state {
      events += event("rollout-\(rollout.state)", rollout.message)
    }
    return events.isEmpty && new.spec != old.spec ? event("updated") : events
  }

  private static func events(of old: ClusterSecret?, _ new: ClusterSecret?) -> [Warren_V1_Event] {
    guard var new else { return old.map { [.make($0, "removed")] } ?? [] }
    guard let old else { return [.make(new, "created")] }
    (new.meta, new.bindings) = (old.meta, old.bindings)
    return new == old ? [] : [.make(new, "updated", message: "version \(new.version)")]
  }

  private static func events(of old: ClusterVolume?, _ new: ClusterVolume?) -> [Warren_V1_Event] {
    guard let new else { return old.map { [.make($0, "removed")] } ?? [] }
    guard let old else { return [.make(new, "created")] }
    let home = new.nodeID.map { "on node \($0)" } ?? ""
    if old.dataID != new.dataID {
      return [
        .make(new, new.nodeID == nil ? "released" : old.nodeID == new.nodeID ? "replaced" : "moved", message: home)
      ]
    }
    if let owner = new.owner, owner.isSuperseded, old.owner?.isSuperseded == false, new.disposal == nil {
      return [
        .make(new, "left-behind", message: "\(owner.serviceName).\(owner.slot) runs without it; it is kept \(home)")
      ]
    }
    guard old.transfer != new.transfer else { return [] }
    return [
      .make(
        new, new.transfer == nil ? "unlocked" : "locked", message: new.transfer.map { "it is being \($0.action)" } ?? ""
      )
    ]
  }

  private static func events(of old: BackupRecord?, _ new: BackupRecord) -> [Warren_V1_Event] {
    // A drill is an operation, and has that event.
    if new.subject.hasPrefix(BackupRecord.drillPrefix) { return [] }
    var events: [Warren_V1_Event] = []
    if old?.succeededAt != new.succeededAt {
      let frozen = "a backup froze its writers for \(new.freezeText)"
      if new.frozenFor > .zero { events.append(.make(.volume, "frozen", id: new.subject, message: frozen)) }
    }
    if !new.error.isEmpty, !new.isRunning, (old?.failures, old?.attemptedAt) != (new.failures, new.attemptedAt) {
      // A leader before 0.7.0 stores no title.
      let name = new.title.isEmpty ? "backup of \(new.subject)" : new.title
      events.append(.make(new, Warren_V1_Event.failureAction, name: name, message: new.error))
    }
    return events
  }

  /// The events for a task's new warnings, out-of-memory kills and exits. They are separate from the events for state
  /// changes, because a quick restart may leave the task's state unchanged.
  private static func incidents(of old: ClusterTask?, _ new: ClusterTask?) -> [Warren_V1_Event] {
    guard let old, let new else { return [] }
    var events: [Warren_V1_Event] = new.status.warnings.filter { !old.status.warnings.contains($0) }.map {
      .make(new, "warning", message: $0)
    }
    if let kills = new.status.memoryKills, kills != old.status.memoryKills {
      let known = old.status.memoryKills.flatMap { $0.attempt == kills.attempt ? $0.count : nil } ?? 0
      let victims = kills.count - known == 1 ? "a process" : "\(kills.count - known) processes"
      var event = Warren_V1_Event.make(
        new, Warren_V1_Event.memoryKillAction, message: "the kernel killed \(victims) for memory")
      event.nextStep = "warren stats \(new.serviceName) --since 24h"
      events.append(event)
    }
    if new.hasFailedOnNode, !old.hasFailedOnNode {
      events.append(.make(new, "moving", message: "it has failed on this node, so its replacement tries another node"))
    }
    if let exit = new.status.lastExit, exit.at != old.status.lastExit?.at { events.append(.make(new, exit)) }
    return events
  }

  private static func events(of old: ClusterTask?, _ new: ClusterTask?) -> [Warren_V1_Event] {
    guard let new else { return old.map { [.make($0, "removed")] } ?? [] }
    guard let old else { return [.make(new, "created", message: new.status.message)] }
    if (old.status.state, old.status.attempt) == (new.status.state, new.status.attempt) {
      if old.status.isStandby != new.status.isStandby {
        return [.make(new, new.status.isStandby ? "standing-by" : "serving")]
      }
      guard let health = new.status.health, let before = old.status.health else { return [] }
      if health.isReady == before.isReady {
        let hasFailed = health.state == .unhealthy && before.state != .unhealthy
        return hasFailed ? [.make(new, "unhealthy", message: health.output)] : []
      }
      return [.make(new, health.isReady ? "ready" : "not-ready", message: health.output)]
    }
    return [.make(new, "\(new.status.state)", message: new.status.message)]
  }

  private static func events(of old: ClusterNode?, _ new: ClusterNode?) -> [Warren_V1_Event] {
    guard let new else { return old.map { [.make($0, "removed")] } ?? [] }
    guard let old else {
      let problem = new.runtimeProblem
      let degraded: [Warren_V1_Event] = problem.isEmpty ? [] : [.make(new, "degraded", message: problem)]
      // A joining node that has not reported yet is stored as down, but gets no "down" event.
      return [.make(new, "joined")] + (new.state == .ready ? [.make(new, "up", message: new.message)] : []) + degraded
    }
    var events: [Warren_V1_Event] = []
    if new.isRebooting, !old.isRebooting { events.append(.make(new, "rebooting")) }
    if Set([old.description.bootID, new.description.bootID, ""]).count == 3 {
      events.append(.make(new, "booted", message: "its machine has restarted"))
      if let length = new.description.outage {
        let message = "its machine went down without a shutdown, for about \(DurationText.format(length))"
        var event = Warren_V1_Event.make(new, Warren_V1_Event.outageAction, message: message)
        event.length = length.wire
        events.append(event)
      }
    }
    // A node that is only expected back has not been seen.
    let isUp = [old, new].map { $0.state == .ready && !$0.isExpectedBack }
    if isUp[0] != isUp[1] { events.append(.make(new, new.stateAction, message: new.message)) }
    if old.runtimeProblem.isEmpty != new.runtimeProblem.isEmpty {
      events.append(.make(new, new.runtimeProblem.isEmpty ? "recovered" : "degraded", message: new.runtimeProblem))
    }
    let isDiskLow = [old, new].map { node in
      node.faults?.isDiskLow == true || node.faults?.disks.contains { [.low, .full].contains($0.state) } == true
    }
    if isDiskLow[0] != isDiskLow[1] { events.append(.make(new, isDiskLow[1] ? "disk-low" : "disk-recovered")) }
    if old.availability != new.availability {
      events.append(.make(new, new.availability == .drain ? "draining" : "activated"))
    }
    if old.roles != new.roles {
      events.append(.make(new, "role-changed", message: new.roles.map { "\($0)" }.sorted().joined(separator: ", ")))
    }
    return events
  }
}

extension StoreView {
  /// Past events reconstructed from the stored objects, oldest first: each object's creation and its latest change.
  var rememberedEvents: [Warren_V1_Event] {
    var events: [(at: Timestamp, event: Warren_V1_Event)] = []
    for service in services {
      let (id, name) = (service.id.rawValue, service.spec.name)
      events.append((service.meta.createdAt, .make(.service, "created", id: id, name: name)))
      guard service.meta.updatedAt != service.meta.createdAt else { continue }
      events.append(
        (
          service.meta.updatedAt,
          .make(.service, service.deleting ? "deleting" : "updated", id: id, name: name, index: service.meta.version)
        ))
    }
    for task in tasks {
      events.append((task.meta.createdAt, .make(task, "created")))
      if task.status.state == .pending { continue }
      let since = task.status.since == .epoch ? task.meta.updatedAt : task.status.since
      events.append(
        (since, .make(task, "\(task.status.state)", message: task.status.message, index: task.meta.version)))
      for text in task.status.warnings { events.append((task.meta.updatedAt, .make(task, "warning", message: text))) }
    }
    for secret in secrets {
      events.append((secret.meta.createdAt, .make(secret, "created")))
      if secret.version > 1 {
        events.append((secret.versionCreatedAt, .make(secret, "updated", message: "version \(secret.version)")))
      }
    }
    for network in networks {
      events.append((network.meta.createdAt, .make(.network, "created", id: network.id.rawValue, name: network.name)))
    }
    for volume in volumes {
      events.append((volume.meta.createdAt, .make(volume, "created")))
      guard volume.owner?.isSuperseded == true, volume.disposal == nil, let node = volume.nodeID else { continue }
      events.append((volume.meta.updatedAt, .make(volume, "left-behind", message: "it is kept on node \(node)")))
    }
    for deploy in stackDeploys { events.append((deploy.meta.createdAt, .make(deploy))) }
    for operation in operations { events.append((operation.meta.updatedAt, .make(operation))) }
    for node in nodes {
      events.append((node.meta.createdAt, .make(node, "joined")))
      events.append(
        (node.meta.updatedAt, .make(node, node.stateAction, message: node.message, index: node.meta.version)))
    }
    // An audit record has the same timestamp as its transaction, so the timestamp links the record to the transaction's
    // events.
    let callers = Dictionary(auditRecords.map { ($0.meta.createdAt, $0.caller) }) { $1 }
    return events.sorted { ($0.at, $0.event.id) < ($1.at, $1.event.id) }.map { entry in
      var event = entry.event
      event.at = entry.at.wire
      if event.caller.isEmpty { event.caller = callers[entry.at] ?? "" }
      return event
    }
  }
}

extension Warren_V1_Event {
  static let crashAction = "crashed"
  static let memoryKillAction = "memory-kill"
  static let outageAction = "outage"
  static let failureAction = "\(ClusterOperation.State.failed)"

  fileprivate static func make(
    _ kind: Warren_V1_ObjectKind, _ action: String, id: String, name: String = "", message: String = "",
    node: NodeID? = nil, index: UInt64 = 0
  ) -> Self {
    .with {
      $0.kind = kind
      $0.action = action
      $0.id = id
      $0.name = name
      $0.message = message
      $0.nodeID = node?.rawValue ?? ""
      $0.index = index
    }
  }

  fileprivate static func make(_ task: ClusterTask, _ action: String, message: String = "", index: UInt64 = 0) -> Self {
    var event = make(
      .task, action, id: task.id.rawValue, name: task.displayName, message: message, node: task.nodeID, index: index)
    event.services = [task.serviceName]
    event.stack = task.spec.container.labels[ServiceSpec.stackLabel] ?? ""
    return event
  }

  /// The event for a task's exit. It is never a crash for a one-off command, a restore drill or a task being stopped.
  fileprivate static func make(_ task: ClusterTask, _ exit: ExitStatus) -> Self {
    let isCrash =
      exit.isCrash && exit.cause != .couldNotStart && task.isMeantToRun && !task.isOneOff
      && task.spec.container.labels[Drill.label] == nil
    var event = make(task, isCrash ? crashAction : "exited", message: exit.reason)
    guard isCrash else { return event }
    let span = [-600, 2].map { Timestamp(seconds: exit.at.seconds + $0).wire.rfc3339 }
    event.nextStep = "warren service logs \(task.serviceName) --since \(span[0]) --until \(span[1])"
    return event
  }

  fileprivate static func make(_ secret: ClusterSecret, _ action: String, message: String = "") -> Self {
    make(secret.kind.eventKind, action, id: secret.id.rawValue, name: secret.name, message: message)
  }

  fileprivate static func make(_ volume: ClusterVolume, _ action: String, message: String = "") -> Self {
    make(.volume, action, id: volume.id.rawValue, name: volume.name, message: message, node: volume.nodeID)
  }

  fileprivate static func make(_ record: BackupRecord, _ action: String, name: String, message: String) -> Self {
    var event = make(.operation, action, id: record.id.rawValue, name: name, message: message)
    event.stack = record.stack
    event.nextStep = "warren backup list"
    return event
  }

  fileprivate static func make(_ deploy: StackDeploy) -> Self {
    let action = deploy.isAdopted ? "adopted" : deploy.restores == nil ? "deployed" : "rolled-back"
    let message = "deploy \(deploy.number)" + (deploy.restores.map { ", as deploy \($0)" } ?? "")
    let changes = deploy.changes.isEmpty ? "" : "; it changes \(deploy.changes.map(\.name).abridgedList)"
    let commit = deploy.commit.isEmpty ? "" : ", commit \(deploy.commit)"
    var event = make(.stack, action, id: deploy.stack, message: message + commit + changes)
    // List the changed services only if no secret or config changed too, because those may affect any service.
    if deploy.changes.allSatisfy({ $0.kind == .service }) { event.services = deploy.changes.map(\.name) }
    event.caller = deploy.caller
    return event
  }

  fileprivate static func make(_ operation: ClusterOperation) -> Self {
    let message = operation.failure?.message ?? ""
    var event = make(
      .operation, "\(operation.state)", id: operation.id.rawValue, name: operation.title, message: message)
    if [.updateStack, .drill].contains(operation.kind) { event.stack = operation.subject }
    if let restore = operation.restore, restore.scope == .stack { event.stack = restore.name }
    return event
  }

  fileprivate static func make(_ node: ClusterNode, _ action: String, message: String = "", index: UInt64 = 0) -> Self {
    make(
      .node, action, id: node.id.rawValue, name: node.description.hostname, message: message, node: node.id,
      index: index)
  }
}

extension ClusterNode {
  fileprivate var stateAction: String { state == .ready ? "up" : "down" }
}

extension BackupRecord {
  fileprivate var freezeText: String { "\(Int((frozenFor / .milliseconds(1)).rounded(.up)))ms" }
}

extension Rollout {
  fileprivate var reasonText: String { message.isEmpty ? "" : ": \(message)" }
}
