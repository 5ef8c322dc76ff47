import ClusterModel

@testable import ClusterStore
@testable import ManagerTestKit
@testable import Orchestration

/// Checks the rules of docs/design/data.md against what containers find in their directories.
///
/// The judge reads only the nodes, services and tasks of the store, and never a finding's text. It accepts two
/// exceptions: data that a finding says is left behind, and a wait whose findings are true (`checkWait`).
final class DataJudge {
  struct Place {
    let machine: ModelMachine
    let directory: String
    /// The volume's record on the disk; nil unless the place is in a volume's directory.
    let copy: VolumeCopy?
    let isHidden: Bool

    var isInReach: Bool { machine.isConnected && !isHidden && copy?.deletedAt == nil }

    func isNamed(by finding: Finding) -> Bool {
      guard machine.names.contains(finding.node ?? "") else { return false }
      return finding.path.isEmpty ? finding.object.name == copy?.name : finding.path.overlaps(path: directory)
    }
  }

  let machines: [ModelMachine]
  let shared: SharedJudge
  var account = DataAccount()
  /// While the data of 0.2.0 is made, the judge only takes notes.
  var isLenient = false
  /// All names under which each marker has been mounted.
  var names: [Marker: Set<DataName>] = [:]
  /// The markers that were outside the trash at the last check.
  var live: Set<Marker> = []
  /// The markers whose last directory outside the trash a command has moved there.
  private var onlyCopies: Set<Marker> = []
  /// The markers of data that a switchover has copied whole. The model gives that copy a new marker.
  var switchedOver: Set<Marker> = []
  /// Pairs of services that one file has declared, or whose sharing a command has warned of.
  var sharers: Set<Set<String>> = []
  /// The warnings about what each service reads. They count until the service is changed again.
  var readerWarnings: [String: [Finding]] = [:]
  /// The services that have started with each name.
  var users: [DataName: Set<ServiceID>] = [:]
  /// The data that a restore of volumes has reported as impossible to bring along.
  var stranded: [Finding] = []
  /// The machines that have not answered since a restore of the store.
  var unanswered: Set<Int> = []
  /// Whether the operator has brought data back or restored the store, so that a slot's data may be on two nodes.
  var hasReturnedData = false
  /// Like `hasReturnedData`, but only for data that a command has brought back, not for a restore of the store.
  var hasReturnedVolumes = false
  /// How often a task has had to find the data of an earlier one.
  private(set) var comparisons = 0
  private var lastMarker = 0

  init(machines: [ModelMachine]) {
    self.machines = machines
    shared = SharedJudge(machines: machines)
  }

  @discardableResult
  func write(_ directory: String, on machine: ModelMachine) -> Marker {
    lastMarker += 1
    machine[holding: directory].make(directory, marker: lastMarker)
    if !directory.isOnShare { live.insert(lastMarker) }
    return lastMarker
  }

  func place(of marker: Marker) -> Place? {
    for machine in machines {
      let visible = machine.disk.markers.first { $0.value == marker }
      guard let directory = (visible ?? machine.disk.hiddenMarkers.first { $0.value == marker })?.key else { continue }
      return Place(
        machine: machine, directory: directory, copy: machine.disk.copy(holding: directory), isHidden: visible == nil)
    }
    return nil
  }

  func place(of name: DataName) -> Place? { account.entries[name].flatMap { place(of: $0.marker) } }

  func uses(of task: ClusterTask) -> [DataUse] {
    account.uses(of: task.spec, service: task.serviceName, slot: task.slot, node: task.nodeID)
  }

  // MARK: Rule 1

  /// Checks the data that a starting container gets, and leaves a marker in each written directory that has none.
  func checkStart(of container: inout ModelMachine.Container, on machine: ModelMachine) throws {
    let task = container.task
    let uses = uses(of: task)
    let earlier = container.markers
    let isOnlyData = uses.allSatisfy { $0.mayStayBehind && place(of: $0.name)?.machine !== machine }
    for use in uses where use.isWritten {
      guard let directory = container.directories[use.target] else { continue }
      let marker = machine.disk.markers[directory] ?? write(directory, on: machine)
      container.markers[use.target] = marker
      let entry = account.entries[use.name]
      if use.name.text.hasSuffix("device"), directory != DataMount.device {
        throw DataViolation(.sameData, "\(task.displayName) gets a plain directory for \(use.name)")
      }
      // A restarted container keeps the mounts that it was created with, whatever its names stand for by now.
      if let had = earlier[use.target], had != entry?.marker { continue }
      // A replica that was asked to spread has its own directory only if the deploy found a node for it.
      let own = DataName(kind: .path, scope: task.displayName, text: use.name.text)
      if use.name.kind == .path, use.name != own, account.splitPaths.contains(own) { continue }
      if entry != nil { comparisons += 1 }
      if let entry, entry.marker != marker, !isLenient {
        try checkLoss(
          of: use, entry, by: task, isOnlyData: isOnlyData, isRestart: !earlier.isEmpty)
      }
      if entry == nil, !isLenient { try checkFirstMount(of: use, on: machine, by: task) }
      account.entries[use.name] = DataAccount.Entry(marker: marker, wasOutOfReach: !machine.isConnected)
      names[marker, default: []].insert(use.name)
      users[use.name, default: []].insert(task.serviceID)
    }
    for mount in task.spec.sharedMounts where !mount.readOnly && machine.hasShare {
      container.markers[mount.target] = machine.share.disk.markers[mount.source] ?? write(mount.source, on: machine)
    }
    try shared.checkStart(of: container, on: machine)
    try checkWriters(beside: container, on: machine)
  }

  private func checkLoss(
    of use: DataUse, _ entry: DataAccount.Entry, by task: ClusterTask, isOnlyData: Bool, isRestart: Bool
  ) throws {
    let text = "\(task.displayName) starts without #\(entry.marker), the data of \(use.name)"
    let place = place(of: entry.marker)
    // A path cannot follow a volume that the operator has brought back on another node.
    let isOutranked = use.name.kind == .path && !isOnlyData && hasReturnedVolumes
    let hasReason = entry.wasOutOfReach || isOutranked || place.map { excludes($0.machine, task) } == true
    guard use.mayStayBehind, hasReason, !isRestart else { throw DataViolation(.sameData, text) }
    if let place, namesSilentNode(of: place, task.dataFindings) { return }
    if !mentions(task.dataFindings, [.dataLeftBehind], place) {
      throw DataViolation(.said, "\(text), and has no note of that")
    }
  }

  /// Whether the operator's constraints exclude the machine. The one that Warren adds for a relative path is no excuse.
  private func excludes(_ machine: ModelMachine, _ task: ClusterTask) -> Bool {
    let hasRelativePath = uses(of: task).contains { $0.name.kind == .relative }
    return task.spec.placement.constraints.contains { constraint in
      guard constraint.hasPrefix(Placement.nodeConstraint) else { return !constraint.hasSuffix("==\(machine.number)") }
      return !hasRelativePath && constraint != Placement.nodeConstraint + machine.id.rawValue
    }
  }

  /// Checks that a slot's first mount of a path joins its stack's directory, or the tree of an overlapping path.
  private func checkFirstMount(of use: DataUse, on machine: ModelMachine, by task: ClusterTask) throws {
    let name = use.name.inStack
    guard name.kind == .path, !use.mayStayBehind,
      !account.splitPaths.contains(where: { $0.scope == name.project && $0.text.overlaps(path: name.text) })
    else { return }
    let related = account.entries.keys.filter { name.overlaps($0.inStack) }
    if let other = related.first(where: { $0.text == name.text && place(of: $0)?.machine !== machine }) {
      throw DataViolation(.sameData, "\(task.displayName) does not get the directory of \(other)")
    }
    // Replicas that were asked to spread have a tree each, and any of them will do.
    let isBeside = account.entries.keys.contains {
      $0.kind == .path && $0.project == name.project && $0.text.overlaps(path: name.text)
        && place(of: $0)?.machine === machine
    }
    if related.isEmpty || isBeside { return }
    throw DataViolation(.sameData, "\(task.displayName) gets \(name) apart from the paths above or below it")
  }

  // MARK: Rule 2

  func checkDisks() throws {
    var outside: Set<Marker> = []
    var trashed: Set<Marker> = []
    for disk in machines.map(\.disk) {
      let trash = disk.copies.filter { $0.deletedAt != nil }.map { ModelDisk.directory(of: $0.dataID) }
      for (directory, marker) in disk.markers {
        if trash.contains(where: directory.isWithin) { trashed.insert(marker) } else { outside.insert(marker) }
      }
      outside.formUnion(live.intersection(disk.hiddenMarkers.values))
    }
    for marker in live.subtracting(outside).sorted() {
      let text = "#\(marker), the data of \((names[marker] ?? []).map(\.description).sorted())"
      guard let permit = account.permits[marker] else { throw DataViolation(.nothingGone, "no command named \(text)") }
      if permit == .trash, !trashed.contains(marker) { throw DataViolation(.nothingGone, "the trash lacks \(text)") }
      if permit == .trash, !switchedOver.contains(marker) { onlyCopies.insert(marker) }
      forget([marker])
    }
    live = outside
    onlyCopies.subtract(outside)
  }

  /// Checks that an event which names no data leaves the last copy of all that is in the trash.
  func checkOnlyCopies(across event: () -> Void) throws {
    let before = onlyCopies.filter { place(of: $0) != nil }
    event()
    guard let marker = before.filter({ place(of: $0) == nil }).min() else { return }
    throw DataViolation(.nothingGone, "the last copy of #\(marker) has left the trash before its week")
  }

  func forget(_ markers: [Marker]) { account.entries = account.entries.filter { !markers.contains($0.value.marker) } }

  // MARK: Rule 3

  private func checkWriters(beside container: ModelMachine.Container, on machine: ModelMachine) throws {
    let own = container.markers.keys.compactMap { container.directories[$0] }
    for other in machine.containers where other.isRunning {
      let written = other.markers.keys.compactMap { other.directories[$0] }.sorted()
      guard let directory = written.first(where: { own.contains(where: $0.overlaps) }) else { continue }
      let pair: Set = [container.task.serviceName, other.task.serviceName]
      if isLenient { sharers.insert(pair) }
      if pair.count == 1 ? container.task.slot != other.task.slot : sharers.contains(pair) { continue }
      throw DataViolation(
        .oneWriter, "\(container.task.displayName) and \(other.task.displayName) both write to \(directory)")
    }
  }

  // MARK: At rest

  var isWhole: Bool { machines.allSatisfy { $0.isConnected && $0.disk.unmounted == nil } }

  func waitingTasks(in view: StoreView) -> [ClusterTask] {
    let running = machines.flatMap(\.containers).filter(\.isRunning).map(\.task.id)
    return view.tasks.filter { $0.desiredState == .running && !running.contains($0.id) }.sorted(on: \.displayName)
  }

  func checkAtRest(_ view: StoreView) throws {
    if isLenient { return }
    try shared.checkAtRest(view)
    if isWhole, view.operations.allSatisfy(\.isFinished) { account.permits = [:] }
    for service in view.services.sorted(by: { $0.spec.name < $1.spec.name }) where isWhole {
      try checkProgress(of: service, view)
      for machine in machines {
        for container in machine.containers where container.isRunning && container.task.serviceID == service.id {
          try checkReads(of: container, on: machine, view)
          endOutage(for: container)
        }
      }
    }
  }

  /// Notes that the container has outlasted an outage of its machine, which then no longer excuses a loss of data.
  private func endOutage(for container: ModelMachine.Container) {
    for use in uses(of: container.task) where account.entries[use.name]?.marker == container.markers[use.target] {
      account.entries[use.name]?.wasOutOfReach = false
    }
  }

  private func checkProgress(of service: ClusterService, _ view: StoreView) throws {
    let name = service.spec.name
    if service.deleting { throw DataViolation(.progress, "\(name) is never deleted") }
    let allowed = machines.filter { service.spec.allows(node: view.node($0.id)) }
    let tasks = view.tasks(ofService: service.id).filter { $0.desiredState == .running }
    let waiting = waitingTasks(in: view).filter { $0.serviceID == service.id }
    try checkSlots(of: service, tasks)
    let isComplete = tasks.count == service.spec.mode.replicas ?? allowed.count
    if waiting.isEmpty, isComplete || allowed.isEmpty { return }
    if waiting.isEmpty { throw DataViolation(.progress, "\(name) has \(tasks.count) tasks") }
    for task in waiting { try checkWait(of: task, allowed: allowed) }
  }

  /// Checks that a scale-down does not give up a replica with data in favour of one with a higher number.
  private func checkSlots(of service: ClusterService, _ tasks: [ClusterTask]) throws {
    guard let replicas = service.spec.mode.replicas, let kept = tasks.first(where: { $0.slot > replicas }) else {
      return
    }
    for slot in 1..<kept.slot where !tasks.contains(where: { $0.slot == slot }) {
      let own = account.uses(of: service.spec.task, service: service.spec.name, slot: slot, node: nil).map(\.name)
      guard let name = own.first(where: { users[$0]?.contains(service.id) == true && place(of: $0) != nil }),
        !uses(of: kept).contains(where: { $0.name == name })
      else { continue }
      throw DataViolation(.sameData, "\(kept.displayName) runs instead of the replica that has \(name)")
    }
  }

  /// Checks that after a deploy a task waits for a removed node only if its machine has no note of the data.
  func checkFollowed(by task: ClusterTask) throws {
    let places = uses(of: task).compactMap { place(of: $0.name) }.filter { $0.directory != DataMount.device }
    for finding in task.dataFindings where !task.isPlaced && !machines.contains(where: { $0.id == finding.node }) {
      guard places.contains(where: { $0.isNamed(by: finding) }) else { continue }
      throw DataViolation(.progress, "\(task.displayName) still waits after a deploy: \(task.status.message)")
    }
  }

  /// Checks that a waiting task names data that is out of reach, or that the operator has to bring to an allowed node.
  private func checkWait(of task: ClusterTask, allowed: [ModelMachine]) throws {
    let violation = DataViolation(.progress, "\(task.displayName) waits: \(task.status.message)")
    if let container = machines.flatMap(\.containers).first(where: { $0.task.id == task.id }) {
      // The mount now hides what the task has written below the mount point before any proof was possible.
      if case .missingData(let target) = container.obstacle,
        shared.ambiguous.contains(task.spec.container.mount(at: target)?.source ?? "")
      {
        return
      }
      // With every disk mounted, only a restored store can name data that its node does not have.
      guard case .missingData(let target) = container.obstacle, hasReturnedData else { throw violation }
      let place = uses(of: task).first { $0.target == target }.flatMap { self.place(of: $0.name) }
      if place?.isInReach == true { throw violation }
      return
    }
    let places = uses(of: task).compactMap { place(of: $0.name) }
    var homes: [ModelMachine] = []
    for finding in task.dataFindings where finding.kind == .dataMissing {
      if stranded.contains(where: { $0.object == finding.object && $0.node == finding.node }) { return }
      guard let machine = machines.first(where: { $0.id == finding.node }) else { return }
      homes.append(machine)
    }
    let isApart = homes.contains { $0 !== homes.first }
    if allowed.contains(where: { machine in homes.allSatisfy { $0 === machine } }) { throw violation }
    // Warren itself must not put a slot's data on two nodes, except while an anonymous volume's node was lost.
    let wasLost = uses(of: task).contains {
      $0.name.kind == .anonymous && account.entries[$0.name]?.wasOutOfReach == true
    }
    if isApart, !hasReturnedData, !wasLost, places.allSatisfy({ $0.machine === places.first?.machine }) {
      throw violation
    }
  }

  /// Checks that a reader sees what a service of its stack writes.
  private func checkReads(of container: ModelMachine.Container, on machine: ModelMachine, _ view: StoreView) throws {
    let task = container.task
    for use in uses(of: task) where !use.isWritten && task.slot > 0 {
      let written = machines.flatMap(\.containers).filter(\.isRunning).flatMap { uses(of: $0.task) }.map {
        ($0.isWritten, $0.name)
      }
      .filter { $0 && $1.kind == use.name.kind && $1.inStack.scope == use.name.project && $1.text == use.name.text }
      let markers = written.compactMap { account.entries[$1]?.marker }
      guard let marker = markers.first else { continue }
      let found = container.directories[use.target].flatMap { machine.disk.markers[$0] }
      // Replicas that were asked to spread have a directory each, and any of them will do.
      let isReplica =
        found.flatMap { names[$0] }?.contains { $0.kind == .path && $0.project == use.name.project && $0.inStack == $0 }
        == true
      let isWarned = markers.contains {
        mentions(readerWarnings[task.serviceName] ?? [], [.dataMissing], place(of: $0))
      }
      if found.map(markers.contains) == true || isReplica || isWarned { continue }
      throw DataViolation(.sameData, "\(task.displayName) does not see #\(marker), which is written to \(use.name)")
    }
  }
}

extension ServiceSpec {
  func allows(node: ClusterNode?) -> Bool { node.map(PlacementRules(task.placement).match) ?? false }
}
