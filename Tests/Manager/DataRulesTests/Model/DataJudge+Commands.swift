import ClusterModel

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit

/// How the operator's changes of services update the account, and what those commands have to report.
extension DataJudge {
  /// A command that has changed services.
  struct Change {
    let services: [String]
    let before: StoreView
    let after: StoreView
    let findings: [Finding]
    /// Whether the command is a release, or has `--use-local`.
    let givesUp: Bool
  }

  // MARK: Changes of services

  func noteDeploy(of file: DataFile, stack: String) {
    let services = file.services.map { file.fullName($0.name) }
    for name in services { sharers.formUnion(services.map { [name, $0] }) }
    shared.noteDeploy(of: file)
    for mount in file.declaredVolumes {
      guard let name = file.volumeName(of: mount) else { continue }
      account.ownVolumes[stack, default: []].insert(name)
      if mount == .external(name) { account.ownVolumes[stack]?.remove(name) }
    }
  }

  func checkChange(_ change: Change) throws {
    let before = change.before
    let findings = change.findings
    let services = change.after.services.filter { !$0.deleting }.sorted { $0.spec.name < $1.spec.name }
    try shared.checkChange(change)
    for name in change.services { readerWarnings[name] = nil }
    for finding in findings where [.dataShared, .dataMissing].contains(finding.kind) {
      let users = change.after.services.filter { $0.spec.mounts(finding, readOnly: finding.kind == .dataMissing) }
      let names = users.map(\.spec.name)
      for name in names where finding.kind == .dataMissing { readerWarnings[name, default: []].append(finding) }
      for name in names where change.services.contains(name) && finding.kind == .dataShared {
        sharers.formUnion(names.map { [name, $0] })
      }
    }
    // A path that is recreated empty is new for all services that mount it.
    let remade = account.entries.filter { name, _ in
      place(of: name)?.isHidden == true && mentions(findings, [.dataMissing, .dataLeftBehind], place(of: name))
    }
    forget(remade.values.map(\.marker))
    for service in services where change.services.contains(service.spec.name) {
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
        // Skip an anonymous volume that was brought back, and that its slot has not mounted since.
        if use.name.kind == .anonymous, account.entries[use.name]?.isConfirmed == false { continue }
        guard let place = place(of: use.name), account.entries[use.name]?.isSaid == false,
          !isUsed(place, as: use.name, by: kept)
        else { continue }
        // A restored store cannot know what a silent node has, so it names the node.
        if namesSilentNode(of: place, findings) { continue }
        throw DataViolation(.said, "\(use.name) is left behind on \(place.machine.id), and the command does not say so")
      }
    }
  }

  /// Accepts the sharing that exists under 0.2.0, which did not warn of services that write to the same path.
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

  /// Notes the cases in which a name may get other data, provided that the command warns of it.
  private func noteExceptions(for service: ClusterService, beside others: [ClusterService], _ change: Change) {
    let findings = change.findings
    let written = change.before.service(service.id).map { uses(of: $0).filter(\.isWritten).map(\.name) } ?? []
    for use in uses(of: service) {
      if use.name.kind == .path, use.isWritten, use.name == use.name.inStack { account.splitPaths.insert(use.name) }
      let related = account.entries.filter { use.name.inStack.overlaps($0.key.inStack) }
      let sharing = others.filter {
        uses(of: $0).contains { $0.isWritten && $0.name.inStack.overlaps(use.name.inStack) }
      }
      if sharing.contains(where: { $0.spec.task.placement.constraints != service.spec.task.placement.constraints }) {
        account.splitPaths.insert(use.name.inStack)
      }
      // The stack's other writers keep their directory, unless the command changes them too.
      let staying = sharing.flatMap { uses(of: $0) }.filter(\.isWritten).map(\.name)
      for (name, entry) in related {
        guard let place = place(of: entry.marker) else { continue }
        // A constraint must not separate a service from data that it has had, unless the operator has copied the files.
        let hasHad =
          name == use.name && !entry.isSaid && written.contains(name) && users[name]?.contains(service.id) == true
          && !use.mayStayBehind
        let isExcluded =
          (!hasHad || hasCopy(of: place, for: service, change))
          && !service.spec.allows(node: change.after.node(place.machine.id))
        let isSaid =
          mentions(findings, [.dataLeftBehind], place) || change.givesUp && namesSilentNode(of: place, findings)
        guard isSaid, name.kind == .path && isExcluded || name.isPath && change.givesUp else { continue }
        if name.kind == .relative || !staying.contains(name) { account.entries[name] = nil }
        account.splitPaths.insert(DataName(kind: name.kind, scope: String(name.project), text: name.text))
      }
    }
  }

  /// Whether an allowed node has files in that path, which the managers take for a copy made by the operator.
  private func hasCopy(of place: Place, for service: ClusterService, _ change: Change) -> Bool {
    machines.contains { machine in
      let markers = machine.disk.markers(in: place.directory)
      // A release forgets the record, so what it has left counts as a copy, too.
      let isUnrecorded = !account.entries.values.contains { markers.contains($0.marker) }
      return service.spec.allows(node: change.after.node(machine.id))
        && machine.disk.state(of: place.directory) == .hasContent && isUnrecorded
    }
  }

  /// Whether the directory is still mounted under another name, or has no files of its own.
  private func isUsed(_ place: Place, as name: DataName, by kept: [DataName]) -> Bool {
    place.directory == DataMount.device
      || kept.contains { other in
        let isSame = self.place(of: other).map { $0.machine === place.machine && $0.directory == place.directory }
        // A copy that is mounted inside an outer copy is known by the name of its volume.
        let copy = ClusterVolume.Origin(project: String(other.project), path: other.text).name
        if other.kind == .relative, name == .volume(copy) { return true }
        return isSame == true || name.isPath && other.kind == name.kind && other.text.overlaps(path: name.text)
      }
  }

  /// The mounts of all of the service's slots. A service without replicas counts as having one.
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

  /// A finding cannot name the data on a node that has not answered since a restore, so it names the node.
  func namesSilentNode(of place: Place, _ findings: [Finding]) -> Bool {
    findings.contains {
      $0.kind == .dataMissing && $0.object.kind == .service && place.machine.names.contains($0.node ?? "")
    }
  }
}
