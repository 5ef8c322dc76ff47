import ClusterModel

@testable import ClusterStore
@testable import DataRules

/// What the operator's commands mean for the account, and what they have to say.
extension DataJudge {
  /// A command that has changed services.
  struct Change {
    let services: [String]
    let before: StoreView
    let after: StoreView
    let findings: [Finding]
    /// It has resolved relative paths.
    let isDeploy: Bool
    /// It is a release, or has `--use-local`.
    let givesUp: Bool
  }

  // MARK: Changes of services

  func scope(ofRelativePathsIn file: DataFile, isRenewed: Bool) -> String {
    let stack = file.stack ?? ""
    return "\(stack)/\(account.generations[stack, default: 0] + (isRenewed ? 1 : 0))"
  }

  func noteDeploy(of file: DataFile, stack: String, scope: String, _ findings: [Finding]) {
    let services = file.services.map { file.fullName($0.name) }
    for name in services { sharers.formUnion(services.map { [name, $0] }) }
    for mount in file.declaredVolumes {
      guard let name = file.volumeName(of: mount) else { continue }
      account.ownVolumes[stack, default: []].insert(name)
      if mount == .external(name) { account.ownVolumes[stack]?.remove(name) }
    }
    let old = self.scope(ofRelativePathsIn: file, isRenewed: false)
    guard scope != old else { return }
    // With `--use-local` a path keeps its data, unless the deploy says that this is left behind.
    account.generations[stack, default: 0] += 1
    for (name, entry) in account.entries where name.kind == .relative && name.scope == old {
      if mentions(findings, [.dataLeftBehind], place(of: entry.marker)) { continue }
      account.entries[DataName(kind: .relative, scope: scope, text: name.text)] = entry
    }
  }

  func checkChange(_ change: Change) throws {
    let before = change.before
    let findings = change.findings
    let services = change.after.services.filter { !$0.deleting }.sorted { $0.spec.name < $1.spec.name }
    for finding in findings where [.dataShared, .dataMissing].contains(finding.kind) {
      let users = change.after.services.filter { $0.spec.mounts(finding, readOnly: finding.kind == .dataMissing) }
      let names = users.map(\.spec.name)
      for name in names where change.services.contains(name) {
        if finding.kind == .dataShared {
          sharers.formUnion(names.map { [name, $0] })
        } else {
          warnedReaders.insert(name)
        }
      }
    }
    let haveAllAnswered = machines.allSatisfy { $0.names.count == 1 || $0.isConnected && $0.disk.unmounted == nil }
    for service in services where change.services.contains(service.spec.name) {
      let isResolved = change.isDeploy || !uses(of: service).contains { $0.name.kind == .relative }
      if isResolved, haveAllAnswered { awaitingDeploy.remove(service.spec.name) }
      if !haveAllAnswered { awaitingDeploy.insert(service.spec.name) }
      noteExceptions(for: service, beside: services.filter { $0.id != service.id }, change)
    }
    if isLenient { return noteSharers(among: services) }
    for name in account.entries.keys where mentions(findings, [.dataLeftBehind], place(of: name)) {
      account.entries[name]?.isSaid = true
    }
    let kept = services.flatMap { uses(of: $0) }.map(\.name)
    for old in before.services.sorted(by: { $0.spec.name < $1.spec.name }) where !old.deleting {
      let new = services.first { $0.id == old.id }
      // The managers learn an image's VOLUMEs only from its first task.
      let hasNewImage = new.map { $0.spec.task.container.image != old.spec.task.container.image } ?? false
      // The data of a slot that is scaled away waits for that slot.
      for use in uses(of: old, upTo: new?.spec.mode.replicas)
      where use.isWritten && !kept.contains(where: use.name.overlaps) {
        if hasNewImage, use.target == DataService.imageVolume { continue }
        // It was brought back, and its slot has not mounted it since.
        if use.name.kind == .anonymous, account.entries[use.name]?.isConfirmed == false { continue }
        // A restored store cannot know what a silent node has.
        guard let place = place(of: use.name), account.entries[use.name]?.isSaid == false,
          place.machine.isConnected || !hasRestored,
          !isUsed(place, as: use.name, by: kept)
        else { continue }
        throw DataViolation(.said, "\(use.name) is left behind on \(place.machine.id), and the command does not say so")
      }
    }
  }

  /// 0.2.0 did not warn of services that write to the same path.
  private func noteSharers(among services: [ClusterService]) {
    let paths = services.map { service in
      service.spec.task.writtenPaths
        + uses(of: service).filter { $0.name.text.hasSuffix("device") }.map { _ in DataMount.device }
    }
    for (one, own) in zip(services, paths) {
      for (other, others) in zip(services, paths) where own.contains(where: { others.contains(where: $0.overlaps) }) {
        sharers.insert([one.spec.name, other.spec.name])
      }
    }
  }

  /// The cases in which a name may get other data, provided that the command warns of it.
  private func noteExceptions(for service: ClusterService, beside others: [ClusterService], _ change: Change) {
    let findings = change.findings
    for use in uses(of: service) {
      let related = account.entries.filter { use.name.overlaps($0.key) }
      let sharing = others.filter { uses(of: $0).contains { $0.isWritten && $0.name.overlaps(use.name) } }
      let isConstrainedApart = sharing.contains {
        $0.spec.task.placement.constraints != service.spec.task.placement.constraints
      }
      if use.name.kind == .path, related.isEmpty, isConstrainedApart { account.splitPaths.insert(use.name) }
      for (name, entry) in related {
        guard let place = place(of: entry.marker) else { continue }
        let isRemade = place.isHidden && mentions(findings, [.dataMissing, .dataLeftBehind], place)
        // The new directory is there for all services that mount it.
        if isRemade { forget([entry.marker]) }
        // A constraint does not take a service from data that it has had, unless that was asked for.
        let hasHad =
          name == use.name && !entry.isSaid && users[name]?.contains(service.id) == true && !use.mayStayBehind
        let isExcluded =
          (!hasHad || hasCopy(of: place, for: service, change))
          && !service.spec.allows(node: change.after.node(place.machine.id))
        let isLeft =
          name.kind == .path && (isExcluded || change.givesUp) && mentions(findings, [.dataLeftBehind], place)
        if isLeft { account.entries[name] = nil }
        // A rollback may return to the directory from before `--use-local`.
        if name.kind == .relative, !change.isDeploy, !name.scope.hasSuffix("/0") { release(name, ifSaidIn: findings) }
        // A restored store cannot attribute a path, nor see what is out of reach.
        if entry.isUnknownToStore, place.copy == nil && name.kind != .relative || !place.isInReach {
          release(name, ifSaidIn: findings)
        }
        if isLeft, use.isWritten, !sharing.isEmpty { account.splitPaths.insert(name) }
      }
    }
  }

  /// Whether a node that the service may run on has files in that path which the store takes for the operator's copy.
  private func hasCopy(of place: Place, for service: ClusterService, _ change: Change) -> Bool {
    machines.contains { machine in
      let markers = machine.disk.markers(in: place.directory)
      // A release forgets the record, so what it has left counts as a copy, too.
      let isUnrecorded = !account.entries.values.contains { markers.contains($0.marker) }
      return service.spec.allows(node: change.after.node(machine.id))
        && machine.disk.state(of: place.directory) == .hasContent && (hasRestored || isUnrecorded)
    }
  }

  /// Whether the directory is still mounted under another name, or has no files of its own.
  private func isUsed(_ place: Place, as name: DataName, by kept: [DataName]) -> Bool {
    place.directory == DataMount.device
      || kept.contains { other in
        let isSame = self.place(of: other).map { $0.machine === place.machine && $0.directory == place.directory }
        return isSame == true || name.isPath && other.kind == name.kind && other.text.overlaps(path: name.text)
      }
  }

  /// Of all its slots. A service without replicas counts as having one.
  func uses(of service: ClusterService, upTo limit: Int? = nil) -> [DataUse] {
    let spec = service.spec
    guard let replicas = spec.mode.replicas else {
      let allowed = machines.filter { machine in
        spec.task.placement.constraints.allSatisfy { $0.hasSuffix("==\(machine.number)") }
      }
      return allowed.flatMap { account.uses(of: spec.task, service: spec.name, slot: 0, node: $0.id) }
    }
    return (1...max(1, min(replicas, limit ?? replicas))).flatMap {
      account.uses(of: spec.task, service: spec.name, slot: $0, node: nil)
    }
  }

  /// Whether one of the findings says what the data is, and where.
  func mentions(_ findings: [Finding], _ kinds: [Finding.Kind], _ place: Place?) -> Bool {
    findings.contains { kinds.contains($0.kind) && place?.isNamed(by: $0) == true }
  }

  /// Lets the name have other data from now on. Of a node that does not answer, a finding can name only the node.
  private func release(_ name: DataName, ifSaidIn findings: [Finding]) {
    guard let place = place(of: name) else { return }
    let namesNode = findings.contains {
      $0.kind == .dataMissing && $0.node.map(place.machine.names.contains) ?? (place.machine.names.count > 1)
    }
    if mentions(findings, [.dataLeftBehind], place) || namesNode && !place.machine.isConnected {
      account.entries[name] = nil
    }
  }

  // MARK: Deletions

  func noteDeletion(of location: DataLocation, isFinal: Bool) {
    let markers = markers(in: ModelDisk.directory(of: location.dataID), on: location.node)
    permit(markers, isFinal: isFinal)
    forget(markers)
  }

  func noteRenewal(of service: String, isFinal: Bool) {
    let isOwn = { (name: DataName) in name.kind == .anonymous && name.scope.hasPrefix("\(service).") }
    permit(markers(whoseNames: isOwn), isFinal: isFinal)
    account.entries = account.entries.filter { !isOwn($0.key) }
  }

  func noteDeletionOfVolumes(ofStack stack: String, isFinal: Bool) {
    let markers = markers { name in
      let isOwn = name.text.hasPrefix("\(stack)_") || account.ownVolumes[stack]?.contains(name.text) == true
      return name.kind == .volume ? isOwn : name.kind == .anonymous && name.scope.hasPrefix("\(stack)_")
    }
    permit(markers, isFinal: isFinal)
    for name in account.entries.keys where name.text == "\(stack)_device" { account.entries[name] = nil }
  }

  /// A prune takes only what no service would mount at any scale, or after any failover.
  func notePrune(all: Bool, _ view: StoreView) {
    let specs = view.services.filter { !$0.deleting }.map(\.spec)
    let sources = specs.flatMap(\.task.namedVolumes).flatMap { mount in
      (1...DataOperator.mostReplicas).map { mount.source.replacing("{{.Task.Slot}}", with: "\($0)") }
    }
    let markers = markers { name in
      if name.kind == .volume { return all && !sources.contains(name.text) }
      return name.kind == .anonymous && !specs.contains { name.scope.hasPrefix("\($0.name).") }
    }
    permit(markers, isFinal: false)
  }

  private func permit(_ markers: [Marker], isFinal: Bool) {
    for marker in markers {
      account.permits[marker] = max(account.permits[marker] ?? .trash, isFinal ? .delete : .trash)
    }
  }

  private func markers(whoseNames areAll: (DataName) -> Bool) -> [Marker] {
    names.filter { $0.value.allSatisfy(areAll) }.map(\.key)
  }

  private func markers(in directory: String, on node: NodeID?) -> [Marker] {
    guard let disk = machines.first(where: { $0.names.contains(node ?? "") })?.disk else { return [] }
    return disk.markers(in: directory) + disk.hiddenMarkers.filter { $0.key.isWithin(directory) }.values
  }

  // MARK: Other commands on volumes

  func checkRelease(of directory: String, on node: NodeID, _ view: StoreView, _ findings: [Finding]) throws {
    let wanted = view.services.filter { !$0.deleting }.flatMap { uses(of: $0) }.filter(\.isWritten).map(\.name)
    for name in wanted where name.kind == .volume {
      guard let place = place(of: name), place.directory == directory, place.machine.id == node else { continue }
      if mentions(findings, [.dataLeftBehind], place) { continue }
      throw DataViolation(.said, "\(name) is released, and the command does not say where its data is")
    }
  }

  func machine(for choice: PathChoice, among candidates: [ModelMachine]) -> ModelMachine? {
    let stack = String(choice.service.prefix { $0 != "_" })
    let own = ["\(choice.service).\(max(choice.slot, 1))", stack].map {
      DataName(kind: .path, scope: $0, text: choice.path)
    }
    let related = account.entries.keys.filter { own.contains(where: $0.overlaps) }.sorted { "\($0)" < "\($1)" }
    let names = choice.path == DataMount.device ? [.volume("\(stack)_device")] : own + related
    return names.compactMap { place(of: $0)?.machine }.first { machine in candidates.contains { $0 === machine } }
  }

  /// The operator has deleted or released a record.
  /// - Parameter directory: what it named, if that stays on the disk.
  func noteGivenUp(_ volume: String, at directory: String?, on node: NodeID?) {
    let markers = directory.map { self.markers(in: $0, on: node) } ?? []
    for (name, entry) in account.entries where name == .volume(volume) || markers.contains(entry.marker) {
      account.entries[name] = nil
      splitScopes.insert(name.scope)
    }
  }

  /// The operator has undeleted or adopted a directory.
  func noteReturn(of copy: VolumeCopy, on node: NodeID, isAnonymous: Bool) {
    hasReturnedData = true
    for name in account.entries.keys where place(of: name)?.copy?.name == copy.name { account.entries[name] = nil }
    account.entries[.volume(copy.name)] = nil
    for marker in markers(in: ModelDisk.directory(of: copy.dataID), on: node) {
      account.permits[marker] = nil
      // Its slot may be running elsewhere, with other data.
      let entry = DataAccount.Entry(marker: marker, isConfirmed: false, wasOutOfReach: true)
      // 0.2.0 did not note whose an anonymous volume is, so it may come back as a named one.
      let wasAnonymous = names[marker]?.contains { $0.kind == .anonymous } == true
      if !isAnonymous && wasAnonymous || copy.name.contains("-superseded-") {
        names[marker] = [.volume(copy.name)]
      }
      for name in names[marker] ?? [] { account.entries[name] = entry }
    }
  }

  func checkImport(into volume: String, at directory: String, on machine: ModelMachine, replaces: Bool) throws {
    if !replaces, let entry = account.entries[.volume(volume)], place(of: entry.marker)?.isInReach == true {
      throw DataViolation(.nothingGone, "an import without --replace takes the place of #\(entry.marker)")
    }
    let marker = write(directory, on: machine)
    names[marker] = [.volume(volume)]
    account.entries[.volume(volume)] = DataAccount.Entry(marker: marker)
  }

  /// A failover or a restore has copied a directory. Its names have to get the copy from now on.
  func checkReplacement(
    of directory: String, on node: NodeID?, by copy: String, on target: ModelMachine, _ findings: [Finding]
  ) throws {
    hasReturnedData = true
    for old in markers(in: directory, on: node).sorted() {
      guard let place = place(of: old), place.machine !== target || directory != copy else { continue }
      let isSaid = findings.contains { [.kept, .dataLeftBehind].contains($0.kind) && $0.node == node }
      let wasStranded = stranded.contains(where: place.isNamed)
      guard isSaid || wasStranded || place.copy?.deletedAt != nil else {
        throw DataViolation(.said, "#\(old) is replaced, and the command does not say where it stays")
      }
      let new = write(copy + place.directory.dropFirst(directory.count), on: target)
      names[new] = names[old]
      account.permits[new] = account.permits[old]
      if place.copy?.deletedAt != nil { permit([old], isFinal: false) }
      for (name, entry) in account.entries where entry.marker == old {
        account.entries[name] = DataAccount.Entry(marker: new, isConfirmed: false, wasOutOfReach: true)
      }
    }
  }

  // MARK: Machines and backups

  func noteOutage(of machine: ModelMachine) {
    for name in account.entries.keys where place(of: name)?.machine === machine {
      account.entries[name]?.wasOutOfReach = true
    }
  }

  func noteRejoin(of machine: ModelMachine, _ view: StoreView) {
    noteOutage(of: machine)
    awaitingDeploy.formUnion(view.services.map(\.spec.name))
  }

  /// Something else than Warren has removed these markers.
  func noteLoss(of markers: [Marker]) {
    live.subtract(markers)
    forget(markers)
  }

  /// A name keeps its newest data, as far as the nodes that answer can tell which that is.
  func noteRestore(to backup: DataAccount, _ findings: [Finding]) {
    hasRestored = true
    account.ownVolumes.merge(backup.ownVolumes) { $0.union($1) }
    let entries = account.entries
    for (name, entry) in entries {
      let old = backup.entries[name]
      let isSame = old?.marker == entry.marker
      // A path's node is in the store only, so a restore undoes a release, a spread and `--use-local`.
      let isUndone =
        name.isPath && !isSame
        && backup.entries.keys.contains { $0.kind == name.kind && $0.project == name.project && $0.text == name.text }
      let isUntold = !entry.isConfirmed || place(of: entry.marker)?.isInReach != true && !isSame
      account.entries[name]?.isUnknownToStore = !isSame || old?.isUnknownToStore == true
      let ofStack = DataName(kind: .path, scope: String(name.project), text: name.text)
      let wasShared =
        name.kind == .path && name != ofStack
        && entries.contains { $0.key != name && $0.value.marker == entry.marker }
      let isUnplaced = !isSame && (wasShared || name.text.hasSuffix("device"))
      if isUndone || isUntold || isUnplaced { release(name, ifSaidIn: findings) }
    }
    for (stack, generation) in account.generations where backup.generations[stack] != generation {
      account.generations[stack] = generation + 1
    }
  }
}
