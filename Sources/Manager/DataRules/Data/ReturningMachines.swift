import ClusterModel
import ClusterStore
import Orchestration

/// Finds the data of a service on machines that have rejoined, under the same name or another. Pure.
///
/// This runs only as part of a user's command, never automatically, because a clone of a machine's disk looks the same
/// as the machine.
struct ReturningMachines {
  let survey: DataSurvey
  let now: Timestamp

  func follow(_ service: ClusterService, in transaction: inout StoreTransaction) throws -> [Finding] {
    if survey.nodes.isEmpty { return [] }
    let mounted = MountResolver(transaction.view).data(of: service).map(\.record).filter { !$0.isPath }
    var findings: [Finding] = []
    for name in mounted.map(\.name) + volumesOfFurtherNodes(of: service) {
      findings += try follow(volume: name, of: service.spec, in: &transaction)
    }
    findings += try adoptAnonymousVolumes(of: service, in: &transaction)
    guard service.spec.mode != .global else { return findings }
    let records = PathRecords(transaction.view.volumes)
    let paths = service.spec.task.container.mounts.compactMap(\.dataPath).flatMap(records.overlapping)
    for id in (paths + mounted.filter { $0.hostPath != nil }).map(\.id) {
      findings += try follow(path: id, in: &transaction)
    }
    return findings
  }

  /// Reassigns a path from a removed node to the same machine's new node name. Drops the record if it never had data.
  func follow(path id: VolumeID, in transaction: inout StoreTransaction) throws -> [Finding] {
    let view = transaction.view
    guard let record = view.volume(id), let old = record.nodeID, view.node(old) == nil else { return [] }
    if let node = successor(of: record, in: transaction) {
      try DataRelocation.move(
        path: view.outermost(record), to: node, Rebinding(because: .rejoin, now: now), in: &transaction)
      var moved = record
      moved.nodeID = node
      return [
        moved.finding(.dataFound, "the node of \(record.placeText) was removed; node \(node) has that path; it is used")
      ]
    }
    // Keep the record of an empty path while an overlapping path has data, so that both stay on the same node.
    guard record.origin == nil, !view.volumes.contains(where: { $0.hasData && $0.overlaps(record) }) else { return [] }
    try VolumeRecords.unbind(record, Rebinding(because: .placement, now: now), in: &transaction)
    return []
  }

  /// For a record whose node was removed, finds the node that now has the record's directory.
  private func successor(of record: ClusterVolume, in transaction: StoreTransaction) -> NodeID? {
    guard let path = record.hostPath else { return nil }
    // Use the state before this transaction, which may already have reassigned the old node's other volumes.
    let ofOld = Set(transaction.base.volumes.filter { $0.nodeID == record.nodeID }.map(\.dataID))
    let noted = (survey.copies { $0.dataID == record.dataID } + survey.copies { ofOld.contains($0.dataID) }).map(\.node)
    guard noted.isEmpty else { return noted.first { survey.state(of: path, on: $0) != .missing } }
    // Exclude nodes where this path belongs to another record: their files are not this record's data.
    let recorded = PathRecords(transaction.view.volumes)[record.path].compactMap(\.nodeID)
    let taken = survey.copies { $0.path == path }.map(\.node) + recorded
    let possible = survey.nodes(where: path, is: .hasContent).filter { !taken.contains($0) }
    return possible.count == 1 && survey.silent.isEmpty ? possible.first : nil
  }

  /// Rebinds a volume to its directory on a renamed machine. If the volume is empty, binds it to unrecorded data that
  /// has the same name.
  private func follow(volume name: String, of spec: ServiceSpec, in transaction: inout StoreTransaction) throws
    -> [Finding]
  {
    let view = transaction.view
    var record = view.volume(named: name) ?? ClusterVolume(id: .random(), name: name)
    if view.volume(record.id) == nil { record.labels[ServiceSpec.stackLabel] = spec.stack }
    guard record.options.isEmpty, record.transfer == nil, record.disposal == nil, survey.copy(of: record) == nil else {
      return []
    }
    let isRemoved = record.nodeID.map { view.node($0) == nil } == true
    let strays = survey.strays(in: view) { $0.path.isEmpty && $0.name.lowercased() == name.lowercased() }
    let own = survey.copies { $0.dataID == record.dataID && isRemoved }.first {
      !view.knows(data: record.dataID, on: $0.node)
    }
    guard let found = own ?? (record.hasData ? nil : strays.first) else { return [] }
    // Skip the data if a global service mounts a different volume (`NAME@NODE`) there. It then needs `volume adopt`.
    let ofNode = "\(name.prefix { $0 != "@" })@\(found.node)"
    if own != nil, name != ofNode, name.contains("@") || view.volume(named: ofNode) != nil { return [] }
    try Rebinding(because: .rejoin, now: now).repoint(record, to: found.copy.dataID, on: found.node, in: &transaction)
    let text = "node \(found.node) has the newest data of volume \(name), which the cluster did not know; it is used"
    return [found.record.finding(.dataFound, text)]
  }

  /// Records the anonymous volumes that only the nodes know of, unless the slot already has a volume at that target.
  private func adoptAnonymousVolumes(of service: ClusterService, in transaction: inout StoreTransaction) throws
    -> [Finding]
  {
    var findings: [Finding] = []
    for found in survey.strays(in: transaction.view, where: { $0.owner?.isOf(service) == true }) {
      var record = found.record
      guard let owner = record.owner, (try? record.validate()) != nil,
        !transaction.view.volumes.contains(where: { $0.name == record.name || $0.owner?.isSameMount(as: owner) == true }
        )
      else { continue }
      record.addUser(ClusterVolume.User(service.spec))
      let rebinding = Rebinding(because: .note(found.usedAt), now: now)
      try rebinding.rebind([.anonymous(owner, on: found.node)], to: record, in: &transaction)
      let text = "node \(found.node) has the newest data of \(owner.target) of \(service.spec.name); it is used"
      findings.append(record.finding(.dataFound, text))
    }
    return findings
  }

  /// The names of a global service's `NAME@NODE` volumes. Only the first node that ran the service uses plain `NAME`.
  private func volumesOfFurtherNodes(of service: ClusterService) -> [String] {
    guard service.spec.mode == .global else { return [] }
    return service.volumeNames(ofSlot: 0).flatMap { name in
      survey.copies { $0.name.lowercased().hasPrefix("\(name)@") }.filter { $0.copy.name.hasSuffix("@\($0.node)") }
    }.map(\.copy.name)
  }
}
