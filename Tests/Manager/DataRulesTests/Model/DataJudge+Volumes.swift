import ClusterModel

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit

/// How commands on volumes, and events on machines, update the account.
extension DataJudge {
  // MARK: Deletions

  func noteDeletion(of location: DataLocation, isFinal: Bool) {
    let markers = markers(in: ModelDisk.directory(of: location.dataID), on: location.node)
    permit(markers, isFinal: isFinal)
    forget(markers)
  }

  /// Forgets data that the operator has deleted, even if it survives on an unmounted disk, or on a node that it was
  /// moved to after the restored backup.
  func noteDisposal(of location: DataLocation) {
    if let marker = account.entries[.volume(location.volume)]?.marker, account.permits[marker] != nil {
      account.entries[.volume(location.volume)] = nil
    }
    forget(
      markers(in: ModelDisk.directory(of: location.dataID), on: location.node).filter { account.permits[$0] != nil })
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

  /// Permits a prune to take only what no service would mount at any scale, or after any failover.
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
    let related = account.entries.keys.filter { own.contains(where: $0.inStack.overlaps) }.sorted { "\($0)" < "\($1)" }
    let names = choice.path == DataMount.device ? [.volume("\(stack)_device")] : own + related
    return names.compactMap { place(of: $0)?.machine }.first { machine in candidates.contains { $0 === machine } }
      ?? candidates.first { $0.disk.state(of: choice.path) != .hasContent }
  }

  /// Notes that the operator has deleted or released a record.
  /// - Parameter directory: the record's directory, if that stays on the disk.
  func noteGivenUp(_ volume: String, at directory: String?, on node: NodeID?) {
    let markers = directory.map { self.markers(in: $0, on: node) } ?? []
    for (name, entry) in account.entries where name == .volume(volume) || markers.contains(entry.marker) {
      account.entries[name] = nil
      account.splitPaths.insert(DataName(kind: name.kind, scope: String(name.project), text: name.text))
    }
  }

  /// Notes that the operator has undeleted or adopted a directory.
  func noteReturn(of copy: VolumeCopy, on node: NodeID, isAnonymous: Bool) {
    hasReturnedData = true
    hasReturnedVolumes = true
    for name in account.entries.keys where place(of: name)?.copy?.name == copy.name { account.entries[name] = nil }
    account.entries[.volume(copy.name)] = nil
    for marker in markers(in: ModelDisk.directory(of: copy.dataID), on: node) {
      account.permits[marker] = nil
      // The volume's slot may be running elsewhere, with other data.
      let entry = DataAccount.Entry(marker: marker, isConfirmed: false, wasOutOfReach: true)
      // 0.2.0 did not note the owner of an anonymous volume, so it may come back as a named volume.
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

  /// Gives the original of a moved directory, which goes to the trash, a new marker. The copy keeps the old one.
  func noteOriginal(of marker: Marker, at directory: String, on machine: ModelMachine) {
    let original = write(directory, on: machine)
    names[original] = names[marker]
    live.remove(original)
  }

  /// Notes that a failover or a restore has copied a directory, whose names have to get the copy from now on.
  func checkReplacement(
    of directory: String, on node: NodeID?, by copy: String, on target: ModelMachine, _ findings: [Finding]
  ) throws {
    hasReturnedData = true
    hasReturnedVolumes = true
    for old in markers(in: directory, on: node).sorted() {
      guard let place = place(of: old), place.machine !== target || directory != copy else { continue }
      // Skip files of an unmounted disk that newer files hide: the copy has the newer ones.
      if place.isHidden, place.machine.disk.markers[place.directory] != nil { continue }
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

  func noteChoice(of choice: PathChoice) {
    account.splitPaths.insert(
      DataName(kind: .path, scope: String(choice.service.prefix(while: \.isLetter)), text: choice.path))
    noteChoice(of: ClusterVolume(id: "", path: choice.path, on: ""))
  }

  /// Notes that the operator has chosen a name's data, without waiting for the machines that may have newer data.
  func noteChoice(of record: ClusterVolume) {
    for name in account.entries.keys {
      guard let place = place(of: name), unanswered.contains(place.machine.number) else { continue }
      let isChosen =
        switch name.kind {
        case .volume: name.text == record.name
        case .anonymous:
          record.owner.map { name.scope == "\($0.serviceName).\($0.slot)" && name.text == $0.target } == true
        case .path: name.text == record.path
        case .relative: record.origin.map { name.scope == $0.project && name.text.isWithin($0.path) } == true
        }
      if isChosen { account.entries[name] = nil }
    }
  }

  // MARK: Machines and backups

  func noteOutage(of machine: ModelMachine) {
    for name in account.entries.keys where place(of: name)?.machine === machine {
      account.entries[name]?.wasOutOfReach = true
    }
  }

  /// Notes that something other than Warren has removed these markers.
  func noteLoss(of markers: [Marker]) {
    live.subtract(markers)
    forget(markers)
  }

  /// Notes a restore of the store, after which every name must keep the data that was last mounted under it.
  func noteRestore(ownVolumes: [String: Set<String>]) {
    hasReturnedData = true
    unanswered = Set(machines.map(\.number))
    account.ownVolumes.merge(ownVolumes) { $0.union($1) }
  }

  /// Notes the nodes' answers. A restore may undo a change that no task has used, if it reports the directory.
  func noteAnswers(_ findings: [Finding], _ view: StoreView) {
    unanswered.subtract(machines.filter(\.isConnected).map(\.number))
    for (name, entry) in account.entries
    where !entry.isConfirmed && mentions(findings, [.dataLeftBehind], place(of: name)) {
      account.entries[name] = nil
    }
    for spec in view.services.map(\.spec) {
      readerWarnings[spec.name, default: []] += findings.filter { spec.mounts($0, readOnly: true) }
    }
  }
}
