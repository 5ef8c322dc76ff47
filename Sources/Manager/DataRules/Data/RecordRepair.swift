import ClusterModel
import ClusterStore
import Orchestration

/// Points records of volumes at the data that the nodes really have, where the store is older than the disks. Pure.
///
/// Of the directories with a volume's name, the one that was mounted last is its data. Nothing is deleted: a directory
/// that a record leaves is listed as unknown.
struct RecordRepair {
  enum Occasion {
    case deploy
    /// The first survey after a restore, before any task has started on what the store says.
    case restore
    /// A node has come back that this survey missed.
    case returnOfNode
  }

  enum Subject {
    case volume(VolumeID)
    /// Its volumes that have no record.
    case service(ServiceID)
    /// The anonymous volumes of a service that is deleted, by its name in lower case.
    case deletedService(String)
    /// Whether a path has data. It comes after the services, which go by what the backup said of that.
    case path(VolumeID)
    /// What no record names after the other repairs.
    case rest
  }

  let survey: DataSurvey
  let now: Timestamp
  var occasion = Occasion.deploy

  func repair(_ subject: Subject, in transaction: inout StoreTransaction) throws -> [Finding] {
    switch subject {
    case .volume(let id): try transaction.view.volume(id).map { try repair($0, in: &transaction) } ?? []
    case .service(let id): try repairVolumes(of: [id], in: &transaction)
    case .deletedService(let name): try adoptAnonymousVolumes(ofDeleted: name, in: &transaction)
    case .path(let id): try ForgottenPaths(survey: survey, now: now).noteData(of: id, in: &transaction)
    case .rest: unknownData(in: transaction.view)
    }
  }

  private func unknownData(in view: StoreView) -> [Finding] {
    let paths = PathRecords(view.volumes)
    let strays = survey.copies { _ in true }.compactMap { found -> Finding? in
      if let known = view.volumes.first(where: { $0.dataID == found.copy.dataID && $0.nodeID == found.node }) {
        // A node does not note which service has mounted a path.
        let hasOtherWriter = view.services.contains {
          $0.spec.task.writtenPaths.contains(known.path) && !known.hasUser($0.spec.name)
        }
        let isOpen = paths[known.path].count > 1 || hasOtherWriter
        guard known.isRetired || isOpen && found.usedAt > known.usedAt ?? .epoch else { return nil }
        return known.finding(
          .dataLeftBehind, "the restored backup does not say which service last had \(known.placeText)")
      }
      var record = ClusterVolume(id: "", path: found.copy.path, on: found.node)
      record.name = found.copy.name
      return record.finding(.dataLeftBehind, "the restored cluster does not use \(record.placeText)")
    }
    let unbound = view.volumes.sorted(on: \.name).flatMap { volume -> [Finding] in
      guard let path = volume.hostPath, let own = volume.nodeID else { return [] }
      // One finding for a node and a path is enough, and a node that has noted the path is among the strays.
      guard !volume.isPath || paths[path].first?.id == volume.id else { return [] }
      let noted = volume.isPath ? survey.copies { $0.path == path }.map(\.node) + paths[path].compactMap(\.nodeID) : []
      return survey.nodes(where: path, is: .hasContent).filter { $0 != own && !noted.contains($0) }.map { node in
        let text = "the restored cluster uses \(volume.placeText), but node \(node) has files in \(path) too"
        return ClusterVolume(id: "", path: path, on: node).finding(.dataLeftBehind, text)
      }
    }
    let later = "a node that joined after the restored backup is asked for its data only when it connects"
    return strays + unbound + [Finding(.dataMissing, ObjectName(.volume, ""), text: later)]
      + survey.silent.sorted().map { node in
        let text = "node \(node) could not be asked for data that is newer than the restored backup"
        return Finding(.dataMissing, ObjectName(.volume, ""), on: node, text: text)
      }
  }

  /// Of the volumes that these services mount.
  func repairVolumes(of ids: [ServiceID], in transaction: inout StoreTransaction) throws -> [Finding] {
    if survey.nodes.isEmpty { return [] }
    let resolver = MountResolver(transaction.view)
    var findings: [Finding] = []
    for service in ids.compactMap(transaction.view.service) {
      let mounted = resolver.data(of: service).map(\.record).filter { !$0.isPath }
      for known in mounted + volumesOfFurtherNodes(of: service) {
        var record = transaction.view.volume(named: known.name) ?? known
        if record.id.rawValue.isEmpty {
          record = ClusterVolume(id: .random(), name: record.name)
          record.labels[ServiceSpec.stackLabel] = service.spec.stack
        }
        findings += try repair(record, in: &transaction)
      }
      if occasion == .restore {
        findings += try followFailbacks(of: service, in: &transaction)
        findings += try noteNewerPaths(of: service, in: &transaction)
      }
      let forgotten = ForgottenPaths(survey: survey, now: now)
      if service.spec.mode == .global {
        try forgotten.claim(forGlobal: service, in: &transaction)
      } else if occasion != .deploy {
        // A deploy can refuse instead, which `PathPlacement` does.
        findings += try forgotten.claim(forSlotsOf: service, in: &transaction)
      }
      findings += try adoptAnonymousVolumes(of: service.id, ClusterVolume.User(service.spec), in: &transaction)
      if occasion == .restore { try noteResumedUse(by: service, in: &transaction) }
      try forgetDeletedVolumes(of: service, in: &transaction)
      findings += volumesOfFormerNames(of: service, in: transaction.view)
    }
    return findings
  }

  /// The tasks of the backup go on without being placed again. What they write is newer than what a silent node has.
  private func noteResumedUse(by service: ClusterService, in transaction: inout StoreTransaction) throws {
    for var record in transaction.view.volumes where record.owner?.isOf(service) == true {
      guard survey.copy(of: record) != nil, transaction.view.tasks(using: [record]).contains(where: \.isMeantToRun)
      else { continue }
      record.usedAt = now
      try transaction.put(record)
    }
  }

  /// An earlier anonymous volume that was deleted after the store's state would hold up a failover to its node.
  private func forgetDeletedVolumes(of service: ClusterService, in transaction: inout StoreTransaction) throws {
    for record in transaction.view.volumes where record.owner?.isOf(service) == true && record.transfer == nil {
      guard record.owner?.isCurrent == false, survey.lacks(record) else { continue }
      let isInTrash = survey.copy(of: record) != nil
      let isRestored = transaction.view.cluster?.restoration.map { record.meta.createdAt < $0.at } == true
      if isRestored || isInTrash && occasion != .deploy { try transaction.remove(record) }
    }
  }

  /// Warns of a global service's data on a machine that had another name when it wrote that.
  private func volumesOfFormerNames(of service: ClusterService, in view: StoreView) -> [Finding] {
    guard service.spec.mode == .global else { return [] }
    return service.volumeNames(ofSlot: 0).flatMap { name in
      survey.strays(in: view) { $0.name.lowercased().hasPrefix("\(name)@") }.compactMap { found in
        let own = "\(name)@\(found.node)"
        guard view.volume(named: own)?.hasData != true else { return nil }
        let advice = "to use that: warren volume adopt \(found.copy.dataID) --name \(own)"
        let text = "node \(found.node) has \(found.copy.name), which \(service.spec.name) does not mount; \(advice)"
        return Finding(.dataLeftBehind, ObjectName(.volume, found.copy.name), on: found.node, text: text)
      }
    }
  }

  /// Only their names: on all nodes but its first, a global service has a volume `NAME@NODE`.
  private func volumesOfFurtherNodes(of service: ClusterService) -> [ClusterVolume] {
    guard service.spec.mode == .global else { return [] }
    return service.volumeNames(ofSlot: 0).flatMap { name in
      survey.copies { $0.name.lowercased().hasPrefix("\(name)@") }
        .filter { $0.copy.name.hasSuffix("@\($0.node)") }.map { ClusterVolume(id: "", name: $0.copy.name) }
    }
  }

  /// - Parameter record: it is stored only if a node has its data.
  private func repair(_ record: ClusterVolume, in transaction: inout StoreTransaction) throws -> [Finding] {
    var record = record
    if record.hold == .lost, hasReturned(record, in: transaction.view) {
      record.hold = nil
      try transaction.put(record)
    }
    if record.isPath {
      return try followFailover(of: record, in: &transaction) + followRestore(of: record.id, in: &transaction)
    }
    if occasion == .restore, mayBeUndeleted(record, in: transaction.view) {
      record.disposal = nil
      try transaction.put(record)
      return []
    }
    guard record.options.isEmpty, record.transfer == nil, record.disposal == nil else { return [] }
    let view = transaction.view
    let own = survey.lacks(record) ? nil : survey.copy(of: record)
    if own != nil, !record.hasData, occasion != .deploy || view.tasks(using: [record]).isEmpty {
      record.hasData = true
      try transaction.put(record)
    }
    // A move gives its copy this time, which must not be older than that of a directory which was left.
    if let usedAt = own?.usedAt, usedAt > record.usedAt ?? .epoch {
      record.usedAt = usedAt
      try transaction.put(record)
    }
    let plainName = Self.plainName(record.name)
    let strays = survey.strays(in: view) { $0.path.isEmpty && Self.plainName($0.name) == plainName }
      .filter { volumeName(of: $0, in: view).lowercased() == record.name.lowercased() }
    // An older one must not take the place of the newest, even while that cannot be used.
    // The record's own may have been adopted since, which its node learns only from the next task.
    let isAdopted = record.usedAt ?? .epoch > strays.first?.usedAt ?? .epoch
    let newest = strays.filter { $0.usedAt == strays.first?.usedAt || isAdopted && $0.copy.dataID == record.dataID }
    guard let found = newest.first(where: { isNewer($0, than: record, own: own, in: view) }) else { return [] }
    // On that node a global service mounts another volume, so only `volume adopt` can give it this data.
    let ofNode = "\(record.name.prefix { $0 != "@" })@\(found.node)"
    let isOfOtherNode = record.name != ofNode && (record.name.contains("@") || view.volume(named: ofNode) != nil)
    if isOfOtherNode, found.copy.dataID == record.dataID, record.nodeID != nil { return [] }
    record.usedAt = found.copy.usedAt
    try VolumeRecords.repoint(record, to: found.copy.dataID, on: found.node, now: now, in: &transaction)
    record.nodeID = found.node
    let text =
      "node \(found.node) has the newest data of volume \(record.name), which the cluster did not know; it is used"
    return [record.finding(.dataFound, text)]
  }

  /// A node does not note an undelete, so a renewed volume that is not in its trash may have been there and come back.
  private func mayBeUndeleted(_ record: ClusterVolume, in view: StoreView) -> Bool {
    record.disposal == .trash && record.owner?.isRenewed == true && !survey.lacks(record)
      && !view.tasks(using: [record]).contains(where: \.isMeantToRun)
  }

  /// Whether a node that was taken for lost has come back with this data. It has no note of a path that no task has
  /// mounted, but its other directories show that it is not a new machine of the same name.
  private func hasReturned(_ record: ClusterVolume, in view: StoreView) -> Bool {
    guard let data = record.nodeID.flatMap({ survey.nodes[$0] }) else { return false }
    if !survey.lacks(record) || !record.hasData { return true }
    let recovery = view.cluster?.restoration?.at ?? now
    return record.hostPath.flatMap { data.paths[$0] } == .hasContent
      && data.copies.contains { $0.usedAt ?? .epoch < recovery }
  }

  /// The volume that a directory belongs to. For a global service that is the one which its node mounts: if the
  /// service was created again after the backup, another node may have had the plain name.
  private func volumeName(of found: DataSurvey.Found, in view: StoreView) -> String {
    let name = found.copy.name
    guard view.cluster?.restoration != nil, let first = view.volume(named: Self.plainName(name)),
      first.isOfGlobalService, first.dataID != found.copy.dataID,
      !name.contains("@") || name.hasSuffix("@\(found.node)")
    else { return name }
    return view.volume(named: "\(first.name)@\(found.node)")?.name ?? (first.nodeID == found.node ? first.name : name)
  }

  /// In lower case, and without `@NODE`.
  private static func plainName(_ name: String) -> String { name.prefix { $0 != "@" }.lowercased() }

  /// A failover after the store's state has made volumes of the relative paths of this node.
  private func followFailover(of path: ClusterVolume, in transaction: inout StoreTransaction) throws -> [Finding] {
    let view = transaction.view
    guard path.kind == .relativePath, let source = path.nodeID, view.cluster?.restoration != nil || occasion == .restore
    else { return [] }
    let strays = survey.strays(in: view) { $0.labels[RelativePaths.promotedLabel] != nil }
    let paths = strays.isEmpty ? [] : view.volumes.filter { $0.isPath && $0.nodeID == source }
    let newer = paths.compactMap { record -> PromotedData? in
      // After `--use-local` a directory is named by its absolute path.
      let named = strays.filter { [record.name, record.path].contains($0.copy.name) }
      guard let found = named.first(where: { isSource(record, of: $0.copy, in: view) }),
        found.usedAt > lastUse(of: record), occasion == .restore || survey.copy(of: record) == nil
      else { return nil }
      let isFile = found.copy.labels[RelativePaths.fileLabel] != nil
      return PromotedData(old: record, node: found.node, dataID: found.copy.dataID, isFile: isFile)
    }
    try PathConversion(newer, from: source).apply(in: &transaction, now: now)
    return newer.map {
      $0.record.finding(.dataFound, "\($0.old.placeText) has failed over to \($0.record.placeText); that is used")
    }
  }

  /// Whether the copy was made of this directory, and not of one that `--use-local` has given the same name.
  private func isSource(_ record: ClusterVolume, of copy: VolumeCopy, in view: StoreView) -> Bool {
    let source = copy.labels[RelativePaths.promotedLabel] ?? ""
    let node = NodeID(String(source.prefix { $0 != ":" }))
    // The machine may have got another name since the backup, and the checkout another path.
    guard node == record.nodeID else { return view.node(node) == nil }
    return source == record.nodeAndPath || survey.state(of: record.path, on: node) == .missing
  }

  /// `backup restore` takes a path to another node with its `dataID`, so that node's note shows where it has gone.
  private func followRestore(of id: VolumeID, in transaction: inout StoreTransaction) throws -> [Finding] {
    let view = transaction.view
    guard occasion == .restore, let record = view.volume(id).map(view.outermost), record.isPath, !record.isRetired,
      record.nodeID.flatMap(view.node) != nil, let found = survey.copies(where: { $0.dataID == record.dataID }).first,
      found.node != record.nodeID, found.usedAt > record.usedAt ?? .epoch,
      !PathRecords(view.volumes).overlapping(record.path).contains(where: { $0.nodeID == found.node })
    else { return [] }
    try DataRelocation.settle(path: record, on: found.node, now: now, in: &transaction)
    let text = "\(record.placeText) has been restored on node \(found.node) since; that is used"
    return [ClusterVolume(id: "", path: record.path, on: found.node).finding(.dataFound, text)]
  }

  private func isNewer(_ found: DataSurvey.Found, than record: ClusterVolume, own: VolumeCopy?, in view: StoreView)
    -> Bool
  {
    if let own { return occasion == .restore && found.usedAt > own.usedAt ?? .epoch }
    guard record.hasData, let node = record.nodeID else { return true }
    let wasRestored = view.cluster?.restoration != nil || occasion == .restore
    // A task that waits for a directory in the trash has made the record's time later, but has not used it.
    let recorded = survey.copy(of: record).map { $0.usedAt ?? .epoch } ?? record.usedAt ?? .epoch
    // The machine has joined again under another name. A clone of its disk looks the same, so only a deploy takes it.
    if found.copy.dataID == record.dataID { return view.node(node) == nil && occasion == .deploy }
    // A spare copy of an interrupted move is as old as the record. It counts only if the original is known to be gone,
    // or if the slot would start empty instead of waiting for it.
    let isLeft = occasion == .restore && record.kind == .anonymous && record.standby == nil
    return wasRestored && (survey.lacks(record) || isLeft ? found.usedAt >= recorded : found.usedAt > recorded)
  }

  /// A node does not know which service used a path, so the task stays, and only says that it may have old data.
  private func noteNewerPaths(of service: ClusterService, in transaction: inout StoreTransaction) throws -> [Finding] {
    var findings: [Finding] = []
    for var task in transaction.view.tasks(ofService: service.id) where task.isMeantToRun && task.slot > 0 {
      for record in task.paths.compactMap({ transaction.view.volume($0.volumeID) }) {
        let recorded = Set(PathRecords(transaction.view.volumes)[record.path].compactMap(\.nodeID))
        let others = survey.copies { $0.path == record.path }.filter { !recorded.contains($0.node) }
        guard let other = others.first, other.usedAt > lastUse(of: record) else { continue }
        task.volumeNote =
          "node \(other.node) has used \(record.path) since the restored backup; if that is this service's data, "
          + "deploy it with a constraint for that node"
        findings.append(record.finding(.dataLeftBehind, "\(task.displayName): \(task.volumeNote)"))
      }
      try transaction.put(task)
    }
    return findings
  }

  private func lastUse(of record: ClusterVolume) -> Timestamp {
    max(record.usedAt ?? .epoch, survey.copies { $0.dataID == record.dataID }.first?.usedAt ?? .epoch)
  }

  /// A slot may have returned to an earlier anonymous volume after the store's state.
  private func followFailbacks(of service: ClusterService, in transaction: inout StoreTransaction) throws -> [Finding] {
    let restoration = transaction.view.cluster?.restoration
    let own = transaction.view.volumes.filter { record in
      guard let owner = record.owner, owner.isOf(service) else { return false }
      // A renewed one is mounted again only when the operator has brought it back.
      return !owner.isRenewed || restoration?.hasForgotten(lastUse(of: record)) == true
    }
    var findings: [Finding] = []
    for var record in own.sorted(on: \.name) {
      guard let owner = record.owner, !owner.isCurrent, let node = record.nodeID, !survey.lacks(record),
        own.allSatisfy({
          $0.id == record.id || $0.owner?.isSameMount(as: owner) == false || lastUse(of: $0) < lastUse(of: record)
        })
      else { continue }
      record.owner?.isSuperseded = false
      record.owner?.isRenewed = false
      record.disposal = nil
      try VolumeRecords.makeCurrent(record, data: record.dataID, on: node, now: now, in: &transaction)
      let text = "node \(node) has the newest data of \(owner.target) of \(service.spec.name); it is used"
      findings.append(record.finding(.dataFound, text))
    }
    return findings
  }

  /// Until its next deploy, a failover or an undelete would otherwise act on an outdated volume.
  private func adoptAnonymousVolumes(ofDeleted name: String, in transaction: inout StoreTransaction) throws
    -> [Finding]
  {
    let records = transaction.view.volumes.filter { $0.owner?.serviceName.lowercased() == name }.sorted(on: \.name)
    guard let owner = records.first?.owner,
      let user = records.flatMap(\.lastUsers).first(where: { $0.service == owner.serviceName })
    else { return [] }
    return try adoptAnonymousVolumes(of: owner.serviceID, user, in: &transaction)
  }

  /// Records the anonymous volumes that the service's slots got after the store's state, and makes them current.
  private func adoptAnonymousVolumes(
    of service: ServiceID, _ user: ClusterVolume.User, in transaction: inout StoreTransaction
  ) throws -> [Finding] {
    let name = user.service.lowercased()
    var findings: [Finding] = []
    // A task of the backup that a repair has stopped will not report the volumes that it made.
    let strays = survey.strays(in: transaction.view, countsStoppingTasks: occasion != .restore) {
      $0.owner?.serviceName.lowercased() == name
    }
    for found in strays {
      guard let owner = found.copy.owner, transaction.view.volume(named: found.copy.name) == nil,
        (try? ClusterVolume.validate(name: found.copy.name)) != nil
      else { continue }
      let rivals = transaction.view.volumes.filter {
        $0.isCurrent(for: owner, on: found.node) || $0.owner.map { $0.isRenewed && $0.isSameMount(as: owner) } == true
      }
      if occasion != .restore, !transaction.view.tasks(using: rivals).isEmpty { continue }
      guard rivals.allSatisfy({ lastUse(of: $0) < found.usedAt }) else { continue }
      var record = ClusterVolume(id: .random(), name: found.copy.name)
      record.owner = .init(serviceID: service, serviceName: user.service, slot: owner.slot, target: owner.target)
      record.usedAt = found.copy.usedAt
      record.addUser(user)
      try VolumeRecords.makeCurrent(record, data: found.copy.dataID, on: found.node, now: now, in: &transaction)
      record.nodeID = found.node
      let text = "node \(found.node) has the newest data of \(owner.target) of \(user.service); it is used"
      findings.append(record.finding(.dataFound, text))
    }
    return findings
  }
}

extension DataSurvey {
  /// The node that has the path of a record whose own node was removed: the same machine under another name.
  func successor(of record: ClusterVolume, in transaction: StoreTransaction) -> NodeID? {
    let view = transaction.view
    guard let path = record.hostPath, let old = record.nodeID, view.node(old) == nil else { return nil }
    // The transaction may have followed the machine with its other volumes already.
    let ofOld = Set(transaction.base.volumes.filter { $0.nodeID == old }.map(\.dataID))
    let noted = (copies { $0.dataID == record.dataID } + copies { ofOld.contains($0.dataID) }).map(\.node)
    guard noted.isEmpty else { return noted.first { state(of: path, on: $0) != .missing } }
    // A node that has mounted the path has other data in it.
    let taken = copies { $0.path == path }.map(\.node) + PathRecords(view.volumes)[record.path].compactMap(\.nodeID)
    let possible = nodes(where: path, is: .hasContent).filter { !taken.contains($0) }
    return possible.count == 1 && silent.isEmpty ? possible.first : nil
  }
}
