import ClusterModel
import ClusterSecurity
import TestKit

@testable import ClusterStore
@testable import DataRules
@testable import Dispatching
@testable import ManagerCore
@testable import ManagerTestKit
@testable import NodeMembership
@testable import Orchestration
@testable import Stacks

/// The managers' real decisions and a model of the workers, in virtual time. The judge watches all that happens.
final class DataCluster {
  struct Backup {
    let view: StoreView
    let time: Timestamp
    let ownVolumes: [String: Set<String>]
  }

  private(set) var view = StoreView()
  private(set) var now = Timestamp(seconds: 1_000_000)
  let machines: [ModelMachine]
  let judge: DataJudge
  let bug: SeededDataBug?
  let sealer = SecretSealer { [keys = SealingKeyring()] in keys }
  var isOld: Bool
  var backups: [Backup] = []
  var snapshots: [BackupSnapshot] = []
  /// A readable log of what has happened.
  var trace: [String] = []
  /// The label of what the last step has picked.
  var picked = ""
  /// Each start of a container, with its node and its markers.
  private(set) var starts: [String] = []
  var missedMounts: Set<SharedStorageLoops.NodePath> = []
  /// The last inspection, with all that it depends on.
  var inspection: (inputs: [AnyHashable], result: Inspection)?
  let calls = ModelCalls()
  private var agenda = Agenda()
  private var random = SeededGenerator(seed: 1)

  /// - Parameter isOld: stores new services and their data as 0.2.0 did, until `upgrade` is called.
  init(machines count: Int = 2, isOld: Bool = false, bug: SeededDataBug? = nil) throws {
    self.bug = bug
    self.isOld = isOld
    let share = ModelShare()
    share.disk.make(ModelShare.paths[0], marker: 0)
    share.disk.make(ModelShare.paths[1])
    machines = (1...count).map { ModelMachine(number: $0, share: share, bug: bug) }
    judge = DataJudge(machines: machines)
    judge.isLenient = isOld
    let manager = ClusterNode(id: "m1", roles: [.manager], description: NodeDescription(hostname: "m1"))
    try update { transaction in
      try transaction.put(Cluster(id: "c"))
      try transaction.put(manager)
    }
    for machine in machines {
      for directory in [DataMount.device, DataMount.existing] { judge.write(directory, on: machine) }
      try register(machine)
    }
  }

  func machine(_ number: Int) -> ModelMachine { machines[number - 1] }

  func reach(_ node: NodeID?) -> ModelMachine? {
    machines.first { $0.id == node && $0.isConnected }
  }

  func newID<Object>() -> Identifier<Object> { .random(using: &random) }

  @discardableResult
  func update<Result>(_ body: (inout StoreTransaction) throws -> Result) throws -> Result {
    now = now + .milliseconds(1)
    var transaction = StoreTransaction(base: view)
    let result = try body(&transaction)
    let command = transaction.command(at: now)
    if command.changes.isEmpty { return result }
    for change in try view.apply(command, index: view.index + 1) { agenda.note(change) }
    return result
  }

  /// - Parameter paths: nil when the nodes are not asked.
  func survey(_ paths: Set<String>?) -> DataSurvey {
    var survey = DataSurvey()
    guard let paths else { return survey }
    for node in view.nodes where node.roles.contains(.worker) {
      survey.nodes[node.id] = reach(node.id)?.survey(paths)
      survey.nodes[node.id]?.tasks = reach(node.id).map { Set($0.containers.map(\.task.id)) }
      if survey.nodes[node.id] == nil { survey.silent.insert(node.id) }
    }
    survey.proofs = inspectMounts(of: paths).proofs
    return survey
  }

  // MARK: Time

  /// Lets time pass until nothing happens any more.
  func settle() throws {
    for _ in 0..<60 {
      guard try !tick() else { continue }
      return try judge.checkAtRest(view)
    }
    throw DataViolation(.progress, "the cluster does not come to rest")
  }

  /// One second of the control loops, the workers and the leader's other duties.
  /// - Returns: whether anything has happened, or is about to.
  @discardableResult
  func tick() throws -> Bool {
    let before = (view.index, starts.count, missedMounts)
    now = now + .seconds(1)
    do {
      try runOperations()
      try reconcile()
      var reports: [StatusReport] = []
      for machine in machines { reports += try machine.tick(view, now: now) { try start(&$0, on: machine) } }
      if !reports.isEmpty { try update { _ = try StatusReport.apply(reports, to: &$0, now: now) } }
      try reconcile()
      try runSharedStorageLoops()
      try disposeOfVolumes()
      try copyStandbys()
    } catch let error as WarrenError {
      throw DataViolation(.progress, "a loop of the leader fails: \(error)")
    }
    try judge.checkDisks()
    return before != (view.index, starts.count, missedMounts) || machines.contains(where: \.isStopping)
      || view.tasks.contains { !$0.isPlaced } && WriterGroup.awaitsReturnedNode(now: now, in: view)
  }

  private func start(_ container: inout ModelMachine.Container, on machine: ModelMachine) throws {
    if bug == .hidesVolumeNote { container.task.dataFindings = [] }
    defer {
      let markers = container.markers.sorted { $0.key < $1.key }.map { "\($0.key) #\($0.value)" }
      starts.append("\(container.task.displayName) starts on \(machine.id): \(markers.joined(separator: ", "))")
      trace.append("#   \(starts[starts.count - 1]) \(container.task.volumeNote)")
    }
    try judge.checkStart(of: &container, on: machine)
  }

  private func reconcile() throws {
    for _ in 0..<100 {
      let (services, placement) = agenda.take(now: now) { view.services.map(\.id) }
      if services.isEmpty, !placement { return }
      let reconciler = Reconciler(now: now, newID: newID, budget: TransactionBudget())
      let outcome = try update { try reconciler.run(services, placement: placement, in: &$0) }
      for (service, wakeAt) in outcome.done { agenda.wake(service, at: wakeAt) }
      if let error = outcome.failed.values.first { throw error }
      if isOld { try replacePathsWithPins() }
    }
    throw DataViolation(.progress, "the control loops do not come to rest")
  }

  /// Runs the deletions and prunes of stacks, as `OperationRunner` does.
  private func runOperations() throws {
    for operation in view.operations.filter({ !$0.isFinished }).sorted(by: { $0.meta.version < $1.meta.version }) {
      guard [.deleteStack, .pruneStack].contains(operation.kind) else { continue }
      let cleanup = StackCleanup(id: operation.id, isConnected: { self.reach($0) != nil }, now: { self.now })
      guard try update({ try cleanup.advance(in: &$0) }) == .done else { continue }
      for location in view.operation(operation.id)?.garbage ?? [] {
        judge.noteDisposal(of: location)
        dispose(of: location)
      }
      try update {
        _ = try Operations.finish(operation.id, error: nil, in: &$0) { try StackOperations.endDeletion($0, in: &$1) }
      }
    }
  }

  /// Disposes of given-up volumes, as `DataUpkeep` does.
  private func disposeOfVolumes() throws {
    try update { try DataUpkeep.keepRolledBackVolumes(in: &$0) }
    for volume in view.volumes where volume.disposal != nil && DataUpkeep.isDisposable(volume, in: view) {
      if let location = volume.locationToDispose(in: view, now: now), view.node(location.node) != nil {
        guard reach(location.node) != nil else { continue }
        dispose(of: location)
      }
      try update { try VolumeRecords.discard(volume, now: now, in: &$0) }
    }
  }

  func dispose(of location: DataLocation) {
    var location = location
    if bug == .skipsTrash { location.trashed = nil }
    reach(location.node)?.disk.dispose(of: location)
  }

  /// Verifies the records against the disks, as `DataUpkeep` does after a restore and whenever a node returns.
  private func verify() throws {
    guard DataUpkeep.needsSurvey(view, isConnected: { reach($0) != nil }) else { return }
    var findings: [Finding] = []
    let pass = RecoveryPass(survey: survey(RecoveryPass.pathsToSurvey(in: view)), now: now, in: view)
    do {
      for step in pass.steps(in: view) {
        if case .note = step, bug == .skipsVerification { continue }
        findings += try update { try pass.perform(step, in: &$0) }
      }
    } catch let error as WarrenError {
      throw DataViolation(.progress, "a loop of the leader fails: \(error)")
    }
    while try !update({ try RecoveryPass.releaseTasks(in: &$0) }) {}
    trace += findings.map { "#   \($0.kind): \($0.text)" }
    judge.noteAnswers(findings, view)
  }

  // MARK: Nodes

  /// Registers the machine's node, after removing the nodes that the machine had under earlier names.
  private func register(_ machine: ModelMachine) throws {
    for node in machine.names.dropLast().compactMap(view.node) {
      try update { try NodeRemoval.removeNode(node, in: &$0) }
    }
    var node = PlanFixture.node(machine.id)
    node.labels["machine"] = "\(machine.number)"
    node = NodeRegistration.arrived(node, stored: view.node(node.id))
    node = ReturningNodes.noteReturn(of: node, stored: view.node(node.id), now: now)
    node.blocks = [try IPv4Subnet("10.0.\(machine.number).0/24")]
    try update { try $0.put(node) }
  }

  /// Drains the node until nothing happens any more, and activates it again.
  func drain(_ number: Int) throws {
    for availability in [ClusterNode.Availability.drain, .active] {
      guard var node = view.node(machine(number).id) else { return }
      node.availability = availability
      try update { transaction in
        try transaction.put(node)
        try WriterGroup.moveAll(now: now, in: &transaction)
      }
      guard availability == .drain else { return }
      for _ in 0..<8 { try tick() }
      try judge.shared.checkDrain(of: machine(number), view)
    }
  }

  /// Disconnects the machine from the managers. Its containers keep running.
  func cutOff(_ number: Int) throws {
    machine(number).isConnected = false
    judge.noteOutage(of: machine(number))
    judge.shared.noteLoss(of: machine(number))
    guard let node = machine(number).names.compactMap(view.node).last else { return }
    let limit = OrderedRestart.rebootLimit
    let lost = NodeRegistration.awaitingReboot(node, now: now + limit, leading: limit)
    try update { [now] in try $0.put(NodeRegistration.wentAway(lost, silentFor: .seconds(10), at: now)) }
  }

  /// Announces a reboot, as `ShutdownAnnouncement` does. The judge sees no outage, so it accepts no loss of data.
  func shutDown(_ number: Int) throws {
    let machine = machine(number)
    guard machine.isConnected, var node = view.node(machine.id) else { throw Self.unreachable }
    node.orderedRestart = OrderedRestart(.reboot, orderedAt: now)
    try update { try $0.put(node) }
    for _ in 0..<3 { try tick() }
    machine.powerOff()
    guard let stored = view.node(machine.id) else { return }
    try update { [now] in try $0.put(NodeRegistration.wentAway(stored, silentFor: .seconds(10), at: now)) }
  }

  func reconnect(_ number: Int) throws {
    machine(number).isConnected = true
    machine(number).isOff = false
    try register(machine(number))
    try verify()
  }

  /// - Parameter point: the mount point of a file system that stays unmounted after the reboot.
  func reboot(_ number: Int, without point: String? = nil) {
    let machine = machine(number)
    judge.noteLoss(of: machine.disk.mount())
    if let point { machine.disk.unmount(point) }
    machine.reboot()
  }

  /// The node is removed, and its machine joins under another name with the disks that it had.
  func rejoin(_ number: Int) throws {
    let machine = machine(number)
    machine.containers = []
    machine.names.append(NodeID("n\(number)r\(machine.names.count)"))
    judge.noteOutage(of: machine)
    try reconnect(number)
  }

  // MARK: The store

  func backUp() { backups.append(Backup(view: view, time: now, ownVolumes: judge.account.ownVolumes)) }

  /// Restores the store from the backup, and discards later backups.
  func restore(_ backup: Backup) throws {
    now = now + .seconds(1)
    backups.removeAll { $0.time > backup.time }
    var old = backup.view
    old.index = view.index
    view = try Refounding(manager: "m1", runsContainers: false, now: now, backup: backup.time)(old)
    try migrate()
    agenda = Agenda()
    agenda.begin(with: view.nodes, view.services)
    for machine in machines {
      if machine.names.count > 1 { judge.noteOutage(of: machine) }
      if machine.isConnected { try register(machine) } else { try cutOff(machine.number) }
    }
    judge.noteRestore(ownVolumes: backup.ownVolumes)
    // The loops and the workers do not wait for the survey.
    try tick()
    try verify()
  }
}
