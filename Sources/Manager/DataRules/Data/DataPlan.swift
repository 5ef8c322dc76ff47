package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

/// Decides which data the mounts of changed services get, and says what that means: docs/design/data.md. Pure.
///
/// Every command that changes a service runs it in its own transaction, after the change.
package struct DataPlan: Sendable {
  let survey: DataSurvey
  /// The node on the client's machine.
  let localNode: NodeID?
  let now: Timestamp
  /// Nodes whose data the command gives up.
  var abandoned: Set<NodeID> = []
  /// False for scaling and rollbacks, which must not replace a missing path with an empty one.
  package var remakesPaths = true

  /// They have to fit one answer, together with the services.
  private static let mostFindings = 500

  package init(survey: DataSurvey, localNode: NodeID? = nil, now: Timestamp) {
    self.survey = survey
    self.localNode = localNode
    self.now = now
  }

  /// - Parameter orphans: the services of the stack that the file no longer has, whether they are pruned or not.
  /// - Throws: `failedPrecondition` when a slot's data is on two nodes, or would get a writer that nothing asked for.
  package func apply(
    to ids: [ServiceID], orphans: [ClusterService] = [], in transaction: inout StoreTransaction
  ) throws -> [Finding] {
    guard transaction.view.supports(.dataRecords) else {
      try requireOneNode(for: ids, since: transaction.view, in: transaction)
      return []
    }
    let mounts = ids.compactMap(transaction.view.service).contains { !$0.spec.task.container.mounts.isEmpty }
    if !mounts, transaction.view.volumes.isEmpty, survey.nodes.isEmpty { return [] }
    try requireVolumes(of: ids, in: transaction.view)
    var findings = try RecordRepair(survey: survey, now: now).repairVolumes(of: ids, in: &transaction)
    let repaired = transaction.view
    findings += try PathPlacement(plan: self).claimPaths(of: ids, in: &transaction)
    findings += try remakeMissingPaths(of: ids, in: &transaction)
    try requireOneNode(for: ids, since: repaired, in: transaction)
    let report = DataReport(of: ids, orphans: orphans, from: transaction.base, to: transaction.view, survey: survey)
    try report.requireOneWriter()
    findings += report.findings(except: findings)
    findings += try StandbyReview.apply(to: ids, in: &transaction)
    let warnings = findings.filter { $0.severity == .warning }
    return Array((warnings + findings.filter { $0.severity == .info }).prefix(Self.mostFindings))
  }

  /// An older template may mount the copy of a relative path that has become a directory on a node since.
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

  /// A service that does not change is refused only for a conflict that the plan itself has made.
  /// - Parameter earlier: before the plan placed any path.
  private func requireOneNode(
    for ids: [ServiceID], since earlier: StoreView, in transaction: StoreTransaction
  ) throws(WarrenError) {
    for service in ids.compactMap(transaction.view.service) {
      let isChanged = service.spec != transaction.base.service(service.id)?.spec
      let old = earlier.service(service.id) ?? service
      guard isChanged || (try? VolumeUsage.checkVolumes(of: old, in: earlier)) != nil else { continue }
      try VolumeUsage.checkVolumes(of: service, in: transaction.view)
      try requireReturningPaths(besideVolumesOf: service, in: transaction)
    }
  }

  /// Neither an anonymous volume nor a path that is expected on every node holds a slot, so the scheduler would have
  /// to leave one of them, before it knows whether the image still has the `VOLUME`.
  private func requireReturningPaths(
    besideVolumesOf service: ClusterService, in transaction: StoreTransaction
  ) throws(WarrenError) {
    let view = transaction.view
    guard let old = transaction.base.service(service.id), service.spec.mode != .global else { return }
    let added = Set(service.spec.task.writtenPaths).subtracting(old.spec.task.writtenPaths)
    if added.isEmpty { return }
    let resolver = MountResolver(view)
    let records = PathRecords(view.volumes)
    for volume in resolver.data(of: service).map(\.record) where view.isReady(volume.nodeID) {
      guard let slot = volume.owner?.slot, resolver.home(of: service, slot: slot) == .anywhere else { continue }
      let claims = added.sorted().flatMap { records.claims(of: service.spec.name, slot: slot, on: $0) }
      guard let path = claims.first(where: { $0.hasData && $0.nodeID != volume.nodeID && view.isReady($0.nodeID) }),
        service.spec.allows(volume.nodeID ?? "", in: view)
      else { continue }
      throw WarrenError(
        .failedPrecondition,
        "\(service.spec.name).\(slot) has had \(path.placeText), but has \(volume.placeText); nothing was changed; "
          + "move the volume with 'warren volume move', or give the path up with 'warren volume release \(path.id)'")
    }
  }

  /// An unattended start never makes a directory that had data. A deploy does, because deleting the directory and
  /// deploying again is how people start afresh.
  private func remakeMissingPaths(of ids: [ServiceID], in transaction: inout StoreTransaction) throws -> [Finding] {
    let resolver = MountResolver(transaction.view)
    var findings: [Finding] = []
    for service in ids.compactMap(transaction.view.service) {
      for data in resolver.data(of: service) {
        guard var record = transaction.view.volume(data.record.id), record.isPath, record.hold == nil,
          service.spec.task.container.mount(at: data.target)?.createsSource == true,
          survey.state(of: record.path, on: record.nodeID) == .missing, record.hasData || survey.copy(of: record) != nil
        else { continue }
        // Neither a reader nor a new writer may let another service's writer start empty.
        let users = record.lastUsers.compactMap { transaction.view.service(named: $0.service) }
        let writers = users.filter { $0.spec.task.writtenPaths.contains(record.path) }
        let isNew = transaction.base.volume(record.id)?.hasUser(data.service) != true
        if writers.contains(where: { !data.isWritten || isNew && !ids.contains($0.id) }) { continue }
        // A task that stays still has the directory that it mounted.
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
  /// For a change of one service that may give up its pins.
  package func apply(
    to id: ServiceID, releasingPins: Bool, in transaction: inout StoreTransaction
  ) throws -> [Finding] {
    var plan = self
    if releasingPins { plan.abandoned = try PathClaims.releasePaths(of: id, now: now, in: &transaction) }
    let isSameTemplate = transaction.base.service(id)?.revision == transaction.view.service(id)?.revision
    if isSameTemplate { plan.remakesPaths = false }
    return try plan.apply(to: [id], in: &transaction).filter { $0.kind != .dataKept || !isSameTemplate }
  }

  package func apply(toRollbackOf service: ClusterService, in transaction: inout StoreTransaction) throws -> [Finding] {
    // The Compose file may have given the volume options, without which its task would get a plain directory.
    for name in service.spec.task.namedVolumes.map(\.source) where service.spec.project != nil && !name.contains("{") {
      guard transaction.view.volume(named: name) == nil else { continue }
      throw WarrenError(
        .failedPrecondition,
        "service \(service.spec.name) cannot be rolled back; volume \(name) has been deleted; "
          + "bring it back with 'warren volume undelete \(name)', or deploy its Compose file again")
    }
    try requireCurrentSources(for: service.spec, in: transaction.view)
    var plan = self
    plan.remakesPaths = false
    return try plan.apply(to: [service.id], in: &transaction)
  }

  /// A template has the directory that a relative path was at the time. Its writers may have another one by now.
  private func requireCurrentSources(for spec: ServiceSpec, in view: StoreView) throws(WarrenError) {
    guard spec.task.placement.constraints.contains(where: { $0.hasPrefix(RelativePaths.constraint) }) else { return }
    let users = view.volumeUsers()
    for mount in spec.task.container.mounts {
      guard let path = mount.dataPath else { continue }
      for record in view.volumes.sorted(on: \.name) {
        guard let origin = record.origin, origin.project == spec.project, origin.path.hasPrefix("./"),
          path.hasSuffix(origin.path.dropFirst())
        else { continue }
        let isExcluded = !spec.allows(record.nodeID ?? "", in: view)
        let hasOtherUser = users[record.id]?.contains(where: { $0 != spec.name }) == true
        // A writer returns to its earlier directory, unless it has data in the same path on another node.
        let isHeld = record.path == path && isExcluded && record.hasData && record.hasUser(spec.name)
        guard mount.readOnly ? hasOtherUser && (record.path != path || isExcluded) : isHeld else { continue }
        throw WarrenError(
          .failedPrecondition,
          "service \(spec.name) cannot be rolled back; it would mount \(path), but \(origin.path) is now "
            + "\(record.placeText); deploy the earlier Compose file instead")
      }
    }
  }

  /// Gives up a volume or a path, so that its users start on another node. The files stay where they are.
  package func release(_ record: ClusterVolume, in transaction: inout StoreTransaction) throws -> [Finding] {
    if record.isPath { return try release(path: record, in: &transaction) }
    let ids = DataGraph(transaction.view).services(using: [record]).map(\.id).distinct(by: \.self)
    var findings = try VolumeRecords.release(record, now: now, in: &transaction)
    // As after the release of a path, its users follow a machine that has another name now.
    if record.hostPath != nil {
      findings += try RecordRepair(survey: survey, now: now).repairVolumes(of: ids, in: &transaction)
      for service in ids.compactMap(transaction.view.service) where service.spec.mode != .global {
        findings += try PathPlacement(plan: self).followRemovedNodes(of: service, in: &transaction)
      }
    }
    return findings + sharing(of: ids, in: transaction)
  }

  /// Warns of what these services begin to write together with any other.
  package func sharing(of ids: [ServiceID], in transaction: StoreTransaction) -> [Finding] {
    DataReport(of: ids, orphans: [], from: transaction.base, to: transaction.view, survey: survey).sharing()
  }

  private func release(path record: ClusterVolume, in transaction: inout StoreTransaction) throws -> [Finding] {
    if record.hold == .lost { return [try DataRelocation.releaseLost(path: record, now: now, in: &transaction)] }
    if let origin = record.origin {
      let path = origin.path.isEmpty ? "PATH" : origin.path
      throw WarrenError(
        .failedPrecondition,
        "\(record.placeText) is a relative path of \(origin.project); nothing was changed; "
          + "to give it up, deploy from the machine that has what it should hold, with --use-local \(path)")
    }
    let users = transaction.view.volumeUsers()[record.id] ?? []
    try PathClaims.requireNoSharedPath(inside: record, usedBy: users, in: transaction.view)
    try VolumeRecords.stopUsers(of: [record], now: now, in: &transaction)
    try transaction.remove(record)
    if users.isEmpty, record.hasData {
      return [record.finding(.dataLeftBehind, "no service uses \(record.placeText); its files stay there")]
    }
    var ids: [ServiceID] = []
    for var service in users.compactMap(transaction.view.service(named:)) where !service.deleting {
      ids.append(service.id)
      // A reader keeps what it writes to on that node.
      guard service.spec.task.writtenPaths.contains(record.path) else { continue }
      service.pins = service.pins.filter { $0.value != record.nodeID }
      try transaction.put(service)
      try PathClaims.releasePaths(of: service, beside: record, in: &transaction)
    }
    var plan = self
    plan.abandoned = Set([record.nodeID].compactMap(\.self))
    plan.remakesPaths = false
    var findings = try plan.apply(to: ids, in: &transaction)
    for service in ids.compactMap(transaction.view.service) {
      // The plan does not report a directory that another service goes on using.
      for left in PathClaims.dropped(by: service.spec, in: transaction) {
        let isSaid = findings.contains { $0.kind == .dataLeftBehind && $0.node == left.nodeID && $0.path == left.path }
        if !isSaid { findings.append(left.leftBehind(by: service.spec.name)) }
      }
      try VolumeUsage.checkVolumes(of: service, in: transaction.view)
      let again = PathRecords(transaction.view.volumes)[record.path].first { $0.nodeID == record.nodeID }
      guard again?.hasUser(service.spec.name) == true else { continue }
      throw WarrenError(
        .failedPrecondition,
        "\(record.placeText) cannot be released; \(service.spec.name) has other data on that node; "
          + "move or release that first")
    }
    return findings.filter { $0.kind != .dataKept }
  }
}
