package import ClusterModel
package import ClusterStore
import DataRules
import Orchestration
import Protection

/// Adjusts the state that `Refounding` produced for `cluster restore --from`, when machines and their data are lost.
package struct MachineLoss: Sendable {
  /// The node on which the cluster is being restored.
  let node: ClusterNode
  /// Whether the workers have survived, so that only the managers are lost.
  let keepsWorkers: Bool
  let request: RestoreRequest

  package init(node: ClusterNode, keepsWorkers: Bool, request: RestoreRequest) {
    self.node = node
    self.keepsWorkers = keepsWorkers
    self.request = request
  }

  /// Throws if workers have data of their own or a standby, so that the operator has to say whether they are lost.
  package static func requireNoWorkerWithData(in before: StoreView) throws(WarrenError) {
    let homes = before.volumes.filter { !$0.isRetired && $0.mayHaveLocalData }.compactMap(\.nodeID)
    let holders = Set(homes + before.standbyGroups.compactMap(\.standbyNode))
    let workers = before.nodes.filter { !$0.holdsLog && holders.contains($0.id) }.map(\.id).sorted()
    if workers.isEmpty { return }
    throw WarrenError(
      .failedPrecondition,
      "nothing was restored; the backup has data of workers that may be alive, and have newer data: "
        + "\(workers.abridgedList); if any of them has survived, add --keep-workers; "
        + "if all are lost or turned off for good, add --workers-lost")
  }

  /// Throws if the new machine would take over data whose standby has survived, and so get it from the backup.
  package func requireNoReplacedStandby(in before: StoreView) throws(WarrenError) {
    let replaced = [node.id, predecessor(in: before)?.id]
    guard keepsWorkers, !isSurvivor(in: before) else { return }
    let standbys = before.standbyGroups.filter { replaced.contains($0.primary) }.compactMap(\.standbyNode)
    guard let worker = standbys.filter({ before.node($0)?.holdsLog == false }).min() else { return }
    throw WarrenError(
      .failedPrecondition,
      "nothing was restored; worker \(worker) has a standby of the lost manager's data, newer than the backup; "
        + "run this on \(worker), or here with --manager-only and a new --node-id, and then fail over")
  }

  /// Whether the restore runs on a surviving worker of the cluster, which still has its data.
  private func isSurvivor(in before: StoreView) -> Bool { keepsWorkers && before.node(node.id)?.isManager == false }

  /// Returns the old node that the new machine replaces: the node of the same name, or else the former manager with the
  /// most volumes. A worker with a different name is never chosen, because it may come back.
  package func predecessor(in before: StoreView) -> ClusterNode? {
    guard node.isWorker, !isSurvivor(in: before) else { return nil }
    let rank = { (old: ClusterNode) in (before.volumes.count { $0.nodeID == old.id }, old.id) }
    return before.node(node.id) ?? before.nodes.filter { $0.roles == [.manager, .worker] }.max { rank($0) < rank($1) }
  }

  /// - Parameter before: the state of the backup.
  package func callAsFunction(_ refounded: StoreView, before: StoreView) -> StoreView {
    var view = refounded
    let survivors = Set(view.nodes.map(\.id).filter { keepsWorkers && ($0 != node.id || isSurvivor(in: before)) })
    for var lost in view.nodes where !survivors.contains(lost.id) {
      lost.state = .down
      lost.message = "the cluster was restored without it"
      view.rewrite(lost)
    }
    if var cluster = view.cluster {
      cluster.dataRecovery?.awaited.formIntersection(survivors)
      view.rewrite(cluster)
    }
    for var task in view.tasks where task.nodeID.map(survivors.contains) == false {
      // A job that has completed must not run again.
      task.nodeID = nil
      if task.isDone { view.rewrite(task) } else { view.remove(task) }
    }
    for record in view.volumes where record.nodeID.map(survivors.contains) == false {
      // A volume is not lost if its standby is on a surviving worker. That copy is newer than any backup, and the
      // volume can fail over to it.
      let standby = refounded.standbyGroup(of: refounded.outermost(record).id)?.standbyNode
      if standby.map(survivors.contains) != true { markLost(record, in: &view) }
    }
    if let old = predecessor(in: before) { succeed(old, in: &view) }
    if view.volumes.contains(where: { $0.hold == .lost }) {
      var operation = ClusterOperation(restoring: request)
      operation.meta.createdAt = view.cluster?.restoration?.at ?? .epoch
      view.rewrite(operation)
    }
    return view
  }

  /// Lists the services that cannot run on the new machine, each with the placement constraint that the machine fails.
  package func excludedServices(in view: StoreView) -> [String] {
    guard !keepsWorkers, node.isWorker else { return [] }
    let own = view.node(node.id) ?? node
    let paths = PathRecords(view.volumes)
    return view.services.compactMap { service in
      let broken = paths.ownPlacement(of: service.spec.task).brokenConstraint(on: own)
      return broken.map { "\(service.spec.name) (\($0))" }
    }.sorted()
  }

  private func markLost(_ record: ClusterVolume, in view: inout StoreView) {
    if record.isRetired { return view.remove(record) }
    var record = record
    record.transfer = nil
    if record.mayHaveLocalData {
      record.hold = .lost
      record.hasData = true
    } else {
      record.nodeID = nil
      record.hasData = false
    }
    view.rewrite(record)
  }

  /// Transfers the old node's labels, volume records and pinned slots to the new machine, and rewrites the placement
  /// constraints and public ports that name the old node.
  private func succeed(_ old: ClusterNode, in view: inout StoreView) {
    var own = view.node(node.id) ?? node
    own.meta = old.meta
    own.memberID = view.cluster?.founder ?? 0
    own.state = .down
    own.labels = old.labels.merging(node.labels) { $1 }
    own.description.hostname = node.description.hostname
    view.rewrite(own)
    func rewritten(_ text: String) -> String {
      guard let constraint = try? Constraint(parsing: text), constraint.op == .equal, constraint.matches(old),
        !constraint.matches(own)
      else { return text }
      if constraint.key == .hostname { return "node.hostname==\(own.description.hostname)" }
      return constraint.key == .id ? "\(RelativePaths.constraint)\(own.id)" : text
    }
    func rewrite(_ template: inout TaskSpec) {
      template.placement.constraints = template.placement.constraints.map(rewritten)
      for (index, port) in template.ports.enumerated() {
        template.ports[index].publicNodes = port.publicNodes?.map { $0 == old.id ? own.id : $0 }.sorted()
      }
    }
    for var service in view.services {
      // Rewrite the earlier revisions too, or a rollback could tie the service to the lost node again.
      service.pins = service.pins.mapValues { $0 == old.id ? own.id : $0 }
      rewrite(&service.spec.task)
      for index in service.revisions.indices { rewrite(&service.revisions[index].task) }
      view.rewrite(service)
    }
    for var deploy in view.stackDeploys {
      for index in deploy.services.indices { rewrite(&deploy.services[index].task) }
      view.rewrite(deploy)
    }
    for var record in view.volumes where record.nodeID == old.id {
      record.nodeID = own.id
      if !record.isPath, record.name.hasSuffix("@\(old.id)") {
        record.name = "\(record.name.dropLast(old.id.rawValue.count))\(own.id)"
      }
      // Skip the record if its new name is taken. An earlier node with the new node's name may have left such a record.
      let isTaken = view.volumes.contains { $0.id != record.id && $0.backupName == record.backupName }
      if !isTaken { view.rewrite(record) }
    }
  }
}

extension ClusterVolume {
  /// A task that was bound to the volume may have written to it after the state was saved.
  fileprivate var mayHaveLocalData: Bool { isPath || (hasData || bindings > 0) && !needsMount }
}

extension StoreView {
  /// Changes an object directly, without a log entry. Use this only on a state that no manager is using yet.
  package mutating func rewrite(_ object: some StoreObject) {
    var object = object
    object.meta.version = index
    set(object)
  }
}
