package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

/// Decides which directory each mount of a changed service uses, and reports the effects. Pure. A command that changes
/// a service then applies a `DataPlan` in the same transaction. See docs/design/data.md.
package struct DataPlan: Sendable {
  let survey: DataSurvey
  /// The node that runs on the client's machine, if any.
  let localNode: NodeID?
  let now: Timestamp
  /// The nodes whose data the command abandons.
  var abandoned: Set<NodeID> = []
  /// Whether a missing path may be replaced with an empty directory. False for scaling and rollbacks.
  package var remakesPaths = true
  /// The services whose replicas may share a new path across nodes.
  package var spreadingServices: Set<String> = []

  /// The maximum number of findings, chosen so that they fit into one response together with the services.
  private static let mostFindings = 500

  package init(survey: DataSurvey, localNode: NodeID? = nil, now: Timestamp) {
    self.survey = survey
    self.localNode = localNode
    self.now = now
  }

  /// - Parameter orphans: the stack's services that are no longer in the Compose file, whether or not they are pruned.
  /// - Throws: `failedPrecondition` when a slot's data is on two nodes, or would get an unintended second writer.
  package func apply(
    to ids: [ServiceID], orphans: [ClusterService] = [], in transaction: inout StoreTransaction
  ) throws -> [Finding] {
    if abandoned.isEmpty { try RestoreWait.refuseChangedMounts(of: ids + orphans.map(\.id), in: transaction) }
    let mayHaveData = ids.compactMap(transaction.view.service).contains {
      !$0.spec.task.container.mounts.isEmpty || $0.spec.defaultStandby != nil
    }
    if !mayHaveData, transaction.view.volumes.isEmpty, transaction.view.awaitedNodes.isEmpty { return [] }
    try requireVolumes(of: ids, in: transaction.view)
    try DisposableVolumes.requireUnprotected(ids, in: transaction)
    for var service in ids.compactMap(transaction.view.service) where service.hasRedundantPins {
      service.pins = [:]
      try transaction.put(service)
    }
    var findings = try followMachines(of: ids, in: &transaction)
    let repaired = transaction.view
    findings += try PathPlacement(plan: self).place(ids, in: &transaction)
    findings += try remakeMissingPaths(of: ids, in: &transaction)
    try HomeCheck(transaction.view).requireHomes(since: transaction.base, repaired: repaired, declared: ids)
    let report = DataReport(of: ids, orphans: orphans, from: transaction.base, to: transaction.view, survey: survey)
    try report.requireOneWriter()
    findings += report.findings(except: findings)
    findings += try StandbyReview.apply(to: ids, in: &transaction)
    findings += SharedPaths(plan: self).findings(about: ids.compactMap(transaction.view.service), in: transaction.view)
    let warnings = findings.filter { $0.severity == .warning }
    return Array((warnings + findings.filter { $0.severity == .info }).prefix(Self.mostFindings))
  }

  private func followMachines(of ids: [ServiceID], in transaction: inout StoreTransaction) throws -> [Finding] {
    let machines = ReturningMachines(survey: survey, now: now)
    return try ids.compactMap(transaction.view.service).flatMap { try machines.follow($0, in: &transaction) }
  }

  /// Throws if a volume mount resolves to the record of a relative path. Both kinds of record share one namespace.
  private func requireVolumes(of ids: [ServiceID], in view: StoreView) throws(WarrenError) {
    for spec in ids.compactMap(view.service).map(\.spec) {
      guard let record = spec.task.namedVolumes.compactMap({ view.volume(named: $0.source) }).first(where: \.isPath)
      else { continue }
      throw WarrenError(
        .failedPrecondition,
        "service \(spec.name) mounts \(record.name) as a volume, but that is now \(record.placeText); "
          + "nothing was changed; deploy its Compose file again")
    }
  }

  /// False for a shared path whose file system is not mounted on its node, so that it only looks missing there.
  private func isMounted(_ record: ClusterVolume) -> Bool {
    guard let node = record.nodeID, let mount = record.shared?.mounts[node] else { return true }
    return survey.proofs[record.path]?.mounts[node] == mount
  }

  /// Lets services start with an empty directory if a bind-mounted directory that had data is now missing. A deploy
  /// allows this, unlike an automatic restart, because users reset data by deleting the directory and redeploying.
  private func remakeMissingPaths(of ids: [ServiceID], in transaction: inout StoreTransaction) throws -> [Finding] {
    let resolver = MountResolver(transaction.view)
    var findings: [Finding] = []
    for service in ids.compactMap(transaction.view.service) {
      for data in resolver.data(of: service) {
        guard var record = transaction.view.volume(data.record.id), record.isPath, record.hold == nil,
          service.spec.task.container.mount(at: data.target)?.createsSource == true, isMounted(record),
          survey.state(of: record.path, on: record.nodeID) == .missing, record.hasData || survey.copy(of: record) != nil
        else { continue }
        // Do not recreate another service's directory for a service that only reads it, or has not used it before.
        let users = record.lastUsers.compactMap { transaction.view.service(named: $0.service) }
        let writers = users.filter { $0.spec.task.writtenPaths.contains(record.path) }
        let isNew = transaction.base.volume(record.id)?.hasUser(data.service) != true
        if writers.contains(where: { !data.isWritten || isNew && !ids.contains($0.id) }) { continue }
        // A running task that is not replaced keeps the directory that it mounted.
        let isHeld = transaction.view.tasks(using: [record]).contains {
          $0.serviceID == service.id && $0.revision == service.revision && $0.status.state == .running
        }
        let standby = StandbyGuards.lossAdvice(for: record, in: transaction.view)
        guard standby == nil, remakesPaths, !isHeld, service.spec.mode.replicas != 0 else {
          let advice = standby ?? "mount its disk, or start empty with: warren service update \(data.service) --force"
          let text = "\(record.placeText) had data and is missing, so a new task of \(data.service) waits; \(advice)"
          findings.append(record.finding(.dataMissing, text))
          continue
        }
        try VolumeRecords.stopUsers(of: [record], now: now, in: &transaction)
        record.dataID = VolumeID.random().rawValue
        record.hasData = false
        try transaction.put(record)
        findings.append(
          record.finding(
            .dataMissing,
            "\(record.placeText) had data and is missing; \(data.mountText) starts with an empty directory there; "
              + "if its disk is not mounted, mount it and run: warren service update \(data.service) --force"))
      }
    }
    return findings
  }
}

extension DataPlan {
  /// Applies the plan to one changed service. With `releasingPins`, first releases the service's paths on lost nodes.
  package func apply(
    to id: ServiceID, releasingPins: Bool, in transaction: inout StoreTransaction
  ) throws -> [Finding] {
    var plan = self
    var released: [Finding] = []
    if releasingPins, let service = transaction.view.service(id) {
      let view = transaction.view
      plan.abandoned = Set((view.nodes.map(\.id) + view.volumes.compactMap(\.nodeID)).filter(view.isLost))
      released = try PathRelease(survey: survey, now: now).leaveLostNodes(of: service, in: &transaction)
    }
    let isSameTemplate = transaction.base.service(id)?.revision == transaction.view.service(id)?.revision
    if isSameTemplate { plan.remakesPaths = false }
    let findings = try plan.apply(to: [id], in: &transaction).filter { $0.kind != .dataKept || !isSameTemplate }
    return (findings + released).distinctByDirectory
  }

  package func apply(toRollbackOf service: ClusterService, in transaction: inout StoreTransaction) throws -> [Finding] {
    // Do not recreate a deleted volume: it would lack the options from the Compose file.
    for name in service.spec.task.namedVolumes.map(\.source) where service.spec.project != nil && !name.contains("{") {
      guard transaction.view.volume(named: name) == nil else { continue }
      throw WarrenError(
        .failedPrecondition,
        "service \(service.spec.name) cannot be rolled back; volume \(name) has been deleted; "
          + "bring it back with 'warren volume undelete \(name)', or deploy its Compose file again")
    }
    var plan = self
    plan.remakesPaths = false
    return try plan.apply(to: [service.id], in: &transaction)
  }

  /// Abandons a volume or bind-mounted path, so that its services can start on another node. No files are deleted.
  package func release(_ record: ClusterVolume, in transaction: inout StoreTransaction) throws -> [Finding] {
    if let shared = record.shared, record.hold == nil, let node = record.nodeID {
      if !transaction.view.isReady(node) { return try release(shared: record, in: &transaction) }
      if shared.unavailable.isEmpty, transaction.view.tasks(using: [record]).contains(where: \.isMeantToRun) {
        throw WarrenError(
          .failedPrecondition,
          "\(record.name) was not released; it is shared, and its node is up; to move its services, change their "
            + "constraints or run: warren node drain \(node)")
      }
    }
    if record.isPath { return try release(path: record, in: &transaction) }
    let ids = DataGraph(transaction.view).services(using: [record]).map(\.id).distinct(by: \.self)
    var findings = try VolumeRecords.release(record, now: now, in: &transaction)
    // As for a path, the services of a volume backed by a host path follow a machine that rejoined under a new name.
    if record.hostPath != nil { findings += try followMachines(of: ids, in: &transaction) }
    return findings + sharing(of: ids, in: transaction)
  }

  /// Warns if these services start writing to data that another service also writes to.
  package func sharing(of ids: [ServiceID], in transaction: StoreTransaction) -> [Finding] {
    DataReport(of: ids, orphans: [], from: transaction.base, to: transaction.view, survey: survey).sharing()
  }

  /// Starts the writers elsewhere with their data, on the operator's word that their node is off.
  private func release(shared record: ClusterVolume, in transaction: inout StoreTransaction) throws -> [Finding] {
    let view = transaction.view
    let group = WriterGroup(of: record, graph: DataGraph(view), in: view)
    // A failover waits for the end of the old node's lease.
    if let advice = group.records.compactMap(view.failoverAdvice).first {
      throw WarrenError(.failedPrecondition, "\(record.name) was not released; \(advice)")
    }
    guard let target = group.candidates().first else {
      throw WarrenError(
        .failedPrecondition,
        "\(record.name) was not released; no other node has its file system mounted and can run its services, or they "
          + "have other data on node \(record.nodeID ?? ""); see: warren status")
    }
    try group.move(to: target, now: now, in: &transaction)
    return [record.finding(.moved, "the writers of \(record.name) start on node \(target), with their data")]
  }

  private func release(path record: ClusterVolume, in transaction: inout StoreTransaction) throws -> [Finding] {
    if record.hold == .lost { return [try DataRelocation.releaseLost(path: record, now: now, in: &transaction)] }
    if let origin = transaction.view.outermost(record).origin {
      let path = origin.path.isEmpty ? "PATH" : origin.path
      throw WarrenError(
        .failedPrecondition,
        "\(record.placeText) is a relative path of \(origin.project); nothing was changed; "
          + "to give it up, deploy from the machine that has what it should hold, with --use-local \(path)")
    }
    let users = transaction.view.volumeUsers()[record.id] ?? []
    let ids = users.compactMap(transaction.view.service(named:)).filter { !$0.deleting }.map(\.id)
    let released = try PathRelease(survey: survey, now: now).release(record, in: &transaction)
    if ids.isEmpty, record.hasData {
      return [record.finding(.dataLeftBehind, "no service uses \(record.placeText); its files stay there")]
    }
    var plan = self
    plan.abandoned = Set([record.nodeID].compactMap(\.self))
    plan.remakesPaths = false
    let findings = try (plan.apply(to: ids, in: &transaction) + released).distinctByDirectory
    for service in ids.compactMap(transaction.view.service) {
      let again = PathRecords(transaction.view.volumes)[record.path].first { $0.nodeID == record.nodeID }
      guard again?.hasUser(service.spec.name) == true else { continue }
      let paths = MountResolver(transaction.view).data(of: service).map(\.record).filter { $0.kind == .absolutePath }
      let inner = paths.first { $0.isInside(record) && $0.path != record.path }
      throw WarrenError(
        .failedPrecondition,
        "\(record.placeText) cannot be released; \(service.spec.name) has other data on that node; "
          + (inner.map { "to give up both, run: warren volume release \($0.id)" } ?? "move or release that first"))
    }
    return findings.filter { $0.kind != .dataKept }
  }
}

extension [Finding] {
  /// The findings, with at most one `dataLeftBehind` finding for each path on each node.
  fileprivate var distinctByDirectory: [Finding] {
    distinct { $0.kind == .dataLeftBehind && !$0.path.isEmpty ? "\($0.node ?? ""):\($0.path)" : $0.text }
  }
}
