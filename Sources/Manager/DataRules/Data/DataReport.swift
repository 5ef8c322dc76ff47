import ClusterModel
import ClusterStore
import Orchestration

/// Reports how a change to services affects their data, by comparing what each mount resolves to before and after.
struct DataReport {
  private let view: StoreView
  private let base: StoreView
  private let survey: DataSurvey
  private let services: [ClusterService]
  private let orphans: [ClusterService]
  private let before: [MountedData]
  private let after: [MountedData]
  /// The data mounted by all services that are not part of the change.
  private let others: [MountedData]
  /// The writes that this change adds to data that a service outside the change also writes to.
  private var newSharing: [(own: MountedData, other: MountedData)] = []

  /// The limit on informational findings per mount. A mount can have a separate record, and finding, for each replica.
  private static let mostRecordsOfMount = 5

  init(of ids: [ServiceID], orphans: [ClusterService], from base: StoreView, to view: StoreView, survey: DataSurvey) {
    self.view = view
    self.base = base
    self.survey = survey
    self.orphans = orphans
    services = ids.compactMap(view.service)
    before = (ids + orphans.map(\.id)).compactMap(base.service).flatMap(MountResolver(base).data)
    let resolver = MountResolver(view)
    after = services.flatMap(resolver.data)
    let declared = Set(ids)
    let isNeeded =
      !before.isEmpty || !after.isEmpty
      || services.contains { $0.spec.stack != nil || !$0.spec.task.writtenPaths.isEmpty }
    let undeclared = isNeeded ? view.services.filter { !declared.contains($0.id) && !$0.deleting } : []
    others = undeclared.flatMap(resolver.data)
    newSharing = findNewSharing(with: undeclared, resolver)
  }

  /// - Throws: `failedPrecondition` when two tasks would unintentionally write to the same directory.
  func requireOneWriter() throws(WarrenError) {
    for (own, other) in newSharing {
      guard let orphan = orphans.first(where: { $0.spec.name == other.service }) else { continue }
      // An orphan (a service removed from the Compose file) counts as a writer even if its tasks are yet to be created.
      let tasks = view.wantedTasks(of: orphan)
      guard tasks.isEmpty ? orphan.spec.mode.replicas != 0 : tasks.contains(where: { !$0.status.state.isTerminal })
      else { continue }
      throw WarrenError(
        .failedPrecondition,
        "service \(other.service), which the file no longer has, still writes to \(other.record.placeText), "
          + "and \(own.service) would too; nothing was changed; deploy with --prune, which stops it first")
    }
    for service in services where service.revision != base.service(service.id)?.revision {
      guard let rollout = service.rollout, service.isRolling, rollout.isBlueGreen, rollout.kind == .update,
        service.spec.update.order == nil,
        let data = after.first(where: { $0.service == service.spec.name && $0.record.kind == .anonymous })
      else { continue }
      throw WarrenError(
        .failedPrecondition,
        "blue-green is not possible for \(data.service); two tasks of a slot would write to \(data.target) at once, "
          + "which is a VOLUME of its image; nothing was changed; use --strategy rolling or canary, "
          + "or --update-order start-first if the program can share its files")
    }
  }

  /// - Parameter known: earlier findings. Data that they report as found or missing is not reported again.
  func findings(except known: [Finding]) -> [Finding] {
    let told = known.filter { [.dataFound, .dataMissing].contains($0.kind) }
    var findings: [Finding] = []
    var counts: [String: Int] = [:]
    for data in after {
      let finding = state(of: data)
      let said = told.filter { $0.object.name == data.record.name && $0.node == data.record.nodeID }
      if said.contains(where: { $0.kind == .dataMissing || finding.kind != .dataMissing }) { continue }
      counts[data.mountText, default: 0] += 1
      let isShown = finding.severity == .warning || counts[data.mountText, default: 0] <= Self.mostRecordsOfMount
      if isShown { findings.append(finding) }
    }
    let isAnyNew = findings.contains { $0.kind == .dataNew }
    let left = leftBehind(isAnyNew: isAnyNew).filter { finding in
      !known.contains { $0.kind == finding.kind && $0.object == finding.object && $0.node == finding.node }
    }
    return findings + left + renewals() + sharing() + frozenCopies() + unasked()
  }

  /// Warns of each node that has not reported since a restore. A volume that looks new may already have data there.
  private func unasked() -> [Finding] {
    guard let service = services.first else { return [] }
    return view.awaitedNodes.map { node in
      let text = "node \(node) could not be asked for data that is newer than the restored backup"
      let advice = "new tasks with volumes or paths wait until it is connected or removed"
      return Finding(.dataMissing, ObjectName(.service, service.spec.name), on: node, text: "\(text); \(advice)")
    }
  }

  /// Warns of services that mount an earlier copy of a directory, and so will miss what the changed services write.
  private func frozenCopies() -> [Finding] {
    let readers = view.services.filter { !$0.deleting && !$0.spec.task.container.options.livePaths.isEmpty }
    return after.filter { $0.isWritten && $0.record.kind == .relativePath }.map(\.record).flatMap { record in
      readers.filter { reader in
        reader.spec.task.container.options.livePaths.contains {
          $0.nodeID == record.nodeID && $0.source.overlaps(path: record.path)
        }
      }.map(\.spec.name).sorted().map {
        record.finding(
          .dataShared, "on other nodes \($0) reads an old copy of \(record.placeText); deploy its file again")
      }
    }
  }

  private func renewals() -> [Finding] {
    before.compactMap { data in
      guard let record = view.volume(data.record.id), record.disposal == .trash else { return nil }
      return record.finding(
        .dataLeftBehind,
        "\(data.mountText) starts afresh; \(record.placeText) goes to the trash when its task has stopped; "
          + "to get it back within 7 days: warren volume undelete \(record.name) --replace")
    }
  }

  private func state(of data: MountedData) -> Finding {
    let record = data.record
    let start = "\(data.mountText) is \(record.placeText)"
    if record.hold == .lost {
      return record.finding(.dataMissing, "\(start), which waits for its data; see: warren backup restore --lost")
    }
    if let successor = view.volumes.first(where: { $0.hasReplaced(record) }) {
      return record.finding(
        .dataLeftBehind, "\(start), which has failed over and may be outdated; its data is in \(successor.placeText)")
    }
    if view.isOpen(record) { return record.finding(.dataMissing, "\(start), unless a node has newer data") }
    if let shared = record.shared, !shared.mounts.isEmpty {
      let nodes = shared.mounts.keys.map(\.rawValue).sorted().abridgedList
      var text = "\(data.mountText) is \(record.hostPath ?? record.name), the same directory on nodes \(nodes)"
      if record.isSpread(for: data.service) {
        text += "; its tasks run on any of them"
      } else if let node = record.nodeID, !view.isReady(node), !view.tasks(using: [record]).isEmpty {
        text += "; its writers were on node \(node), which is down"
      }
      return record.finding(record.hasData || !record.isPath ? .dataKept : .dataNew, text)
    }
    let isExcluded = record.nodeID.map { view.service(named: data.service)?.spec.allows($0, in: view) == false } == true
    if !record.options.isEmpty {
      if let node = record.nodeID, view.node(node) == nil, let problem = problem(with: record) {
        return record.finding(.dataMissing, "\(start), \(problem); its task waits")
      }
      if isExcluded {
        let advice = "to run it elsewhere, copy the files there, and run: warren volume release \(record.name)"
        return record.finding(.dataMissing, "\(start), which its constraints exclude; its task waits; \(advice)")
      }
      return record.finding(.dataKept, "\(start), a mount of type \(record.options.type)")
    }
    guard record.hasData else {
      guard let stray = givenUp(record) else { return record.finding(.dataNew, "\(start), which is new") }
      let advice =
        stray.copy.deletedAt == nil
        ? "node \(stray.node) has earlier data of that name; to use that: warren volume adopt \(stray.copy.dataID)"
        : "earlier data of that name is in the trash; to use that: warren volume undelete \(record.name) --replace"
      return record.finding(
        stray.copy.deletedAt == nil ? .dataLeftBehind : .dataNew, "volume \(record.name) starts empty, but \(advice)")
    }
    guard let problem = problem(with: record) ?? (isExcluded ? "which its constraints exclude" : nil) else {
      let isEmpty = record.isPath && survey.state(of: record.path, on: record.nodeID) == .empty
      return record.finding(.dataKept, "\(start), \(isEmpty ? "which is empty" : "with its data")")
    }
    if record.nodeID.flatMap(view.node)?.isRebooting == true, !isExcluded {
      return record.finding(.dataMissing, "\(start), which is rebooting; its task waits")
    }
    let isTied =
      !isExcluded && record.nodeID.flatMap(view.node) != nil
      && view.service(named: data.service)?.spec.limitOfAnonymousVolumes == .loss
    let waits = record.kind != .anonymous || record.standby != nil || survey.lacks(record) || isTied
    let text = "\(start), \(problem); its task \(waits ? "waits" : "may start without it")"
    guard isExcluded else {
      guard waits, record.nodeID.flatMap(view.node)?.state != .ready else { return record.finding(.dataMissing, text) }
      if let advice = view.failoverAdvice(for: record) { return record.finding(.dataMissing, "\(text); \(advice)") }
      let relative = record.isPath ? record.origin?.path : nil
      let way = relative.map { "deploy with --use-local \($0.isEmpty ? "PATH" : $0)" }
      let release = "run: warren volume release \(record.argument)"
      return record.finding(.dataMissing, "\(text); to give that data up, \(way ?? release)")
    }
    let move = record.isPath ? "copy the files there, and run: warren volume release \(record.id)" : nil
    return record.finding(
      .dataMissing, "\(text); to run it elsewhere, \(move ?? "run: warren volume move \(record.name)")")
  }

  private func problem(with record: ClusterVolume) -> String? {
    guard let id = record.nodeID else { return nil }
    guard let node = view.node(id) else { return "which was removed" }
    if node.state != .ready { return "which is down" }
    if record.isPath, survey.state(of: record.path, on: id) == .missing {
      return "which lacks it; is its disk mounted?"
    }
    guard !record.isPath, survey.lacks(record) else { return nil }
    return survey.copy(of: record) == nil
      ? "which does not have its data; is its disk mounted?"
      : "in the trash; run 'warren volume undelete \(record.name)'"
  }

  /// The newest leftover directory with the same name as `record`, such as that of a deleted or released volume.
  private func givenUp(_ record: ClusterVolume) -> DataSurvey.Found? {
    guard !record.isPath else { return nil }
    let found = survey.nodes.flatMap { node, data in
      data.copies.filter { $0.path.isEmpty && $0.name.lowercased() == record.name.lowercased() }
        .filter { !view.knows(data: $0.dataID, on: node) }.map { DataSurvey.Found(node: node, copy: $0) }
    }
    return found.max { ($0.usedAt, $0.copy.dataID) < ($1.usedAt, $1.copy.dataID) }
  }

  private func leftBehind(isAnyNew: Bool) -> [Finding] {
    let orphanNames = Set(orphans.map(\.spec.name))
    let isAnyCreated = services.contains { base.service($0.id) == nil }
    // Ignore the mounts of orphans (services removed from the Compose file): their replacements do not get that data.
    let used = (after + others.filter { !orphanNames.contains($0.service) }).map(\.record)
    let stillRunning = others.filter { orphanNames.contains($0.service) }.map(\.record.id)
    let created = services.filter { base.service($0.id) == nil }.map(\.spec.name)
    let mayBelongToCreated = { (record: ClusterVolume) in
      isAnyCreated && (record.kind == .anonymous || created.contains { record.hasUser($0) })
    }
    var candidates = before.map { (record: $0.record, mount: Optional($0.mountText)) }
    candidates += replacedAnonymousVolumes().map { ($0, nil) }
    candidates += dormant().filter { isAnyNew || mayBelongToCreated($0) }.map { ($0, nil) }
    let mayReplaceOrphan = isAnyNew || isAnyCreated
    var seen: Set<VolumeID> = []
    return candidates.compactMap { old, mount in
      let record = view.volume(old.id).flatMap { $0.hostPath == old.hostPath ? $0 : nil } ?? old
      let hasKeptData = record.hasData && record.disposal == nil && record.options.isEmpty && !view.isCache(record)
      guard hasKeptData, seen.insert(record.id).inserted, !used.contains(where: record.overlaps) else { return nil }
      if record.shared != nil, used.contains(where: { $0.shared != nil && $0.hostPath == record.hostPath }) {
        return nil
      }
      if stillRunning.contains(record.id), !mayReplaceOrphan { return nil }
      let was = mount.map { "it was \($0)" } ?? "\(record.lastUsers.last?.service ?? "a service") used it last"
      let source = record.origin.flatMap { $0.path.isEmpty ? nil : $0.path }
      let back =
        record.isPath || source != nil
        ? "mount \(source ?? "it on that node") again"
        : "mount the volume by that name (in a Compose file, with 'name: \(record.name)')"
      return record.finding(.dataLeftBehind, "\(record.placeText) is left behind; \(was); to get it back, \(back)")
    }
  }

  /// The anonymous volumes that the replaced tasks and templates could mount, which the change may leave behind.
  /// `before` is not enough: it omits an anonymous volume if the slot's other data is on a different node.
  private func replacedAnonymousVolumes() -> [ClusterVolume] {
    let replaced = orphans + services.filter { $0.revision != base.service($0.id)?.revision }
    let tasks = replaced.flatMap { service in
      base.tasks(ofService: service.id).filter { $0.isMeantToRun && service.dataSlots.contains($0.slot) }
    }
    let replicated = replaced.compactMap { base.service($0.id) }.filter { $0.spec.mode != .global }
    let declared = replicated.flatMap(MountResolver(base).mountableAnonymousVolumes)
    let records = (tasks.flatMap(\.volumeIDs) + declared.map(\.id)).compactMap(view.volume)
    return records.filter { $0.owner?.isCurrent == true }.sorted(on: \.name)
  }

  /// The records that these services or their stack have used, including before they were deleted.
  private func dormant() -> [ClusterVolume] {
    let names = Set(services.map { $0.spec.name.lowercased() })
    let stacks = Set(services.compactMap(\.spec.stack))
    return view.volumes.filter { volume in
      volume.owner?.isCurrent != false
        && volume.lastUsers.contains { stacks.contains($0.stack) || names.contains($0.service.lowercased()) }
    }.sorted { ($0.name, $0.id) < ($1.name, $1.id) }
  }

  private func findNewSharing(
    with undeclared: [ClusterService], _ resolver: MountResolver
  ) -> [(own: MountedData, other: MountedData)] {
    let own = after.filter(\.isWritten) + services.flatMap(resolver.unplacedWrites)
    if own.isEmpty { return [] }
    let writers = others.filter(\.isWritten) + undeclared.flatMap(resolver.unplacedWrites)
    let earlier = earlierWrites()
    return own.flatMap { own in
      let met = writers.filter { other in
        other.record.overlaps(own.record)
          && !earlier.contains { $0.service == own.service && $0.record.overlaps(other.record) }
      }
      let ordered = met.sorted { ($0.isCertain ? 0 : 1, $0.service) < ($1.isCertain ? 0 : 1, $1.service) }
      return ordered.map { (own, $0) }
    }
  }

  /// The writable mounts that existed before the change. A host path that no task has mounted yet is excluded, because
  /// the user has not been warned that it is shared. Such a path was assigned by `volume adopt`, or by another deploy
  /// that found a rejoined machine.
  private func earlierWrites() -> [MountedData] {
    let bound = before.filter { data in
      let tasks = base.service(named: data.service).map { base.tasks(ofService: $0.id) } ?? []
      let isUsed = tasks.contains { $0.volumeIDs.contains(data.record.id) }
      return data.isWritten && (data.record.hostPath == nil || isUsed)
    }
    // Exclude services that may now write on a new node: their replica count changed, or their node was removed.
    let waiting = before.filter { $0.record.nodeID.map { base.node($0) == nil } == true }.map(\.service)
    let steady = services.compactMap { base.service($0.id) }.filter {
      $0.spec.mode == view.service($0.id)?.spec.mode && !waiting.contains($0.spec.name)
    }
    return bound + steady.flatMap(MountResolver(base).unplacedWrites)
  }

  func sharing() -> [Finding] {
    newSharing.distinct { [$0.own.service, $0.other.service, $0.own.target] }.map { own, other in
      let stack = view.service(named: other.service)?.spec.stack.map { " of stack \($0)" } ?? ""
      let text =
        own.isCertain && other.isCertain
        ? "\(own.service) writes to \(own.record.placeText), and so does service \(other.service)\(stack)"
        : "\(own.service) and service \(other.service)\(stack) may both write to \(own.record.placeText)"
      return own.record.finding(.dataShared, text)
    }
  }
}
