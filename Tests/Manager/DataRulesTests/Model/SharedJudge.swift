import ClusterModel

@testable import ClusterStore
@testable import ManagerTestKit

/// Checks the rules for paths on the shared file system. Like `DataJudge`, it never reads the managers' data records.
///
/// 1. A container starts only where the file system is mounted, so it finds its data wherever it runs.
/// 2. A slot's writer, the replicas of a service, and writers that share a node never run on two machines at once. The
///    exceptions are replicas that were asked to spread, and a lost machine's writers in the long syntax.
/// 3. Services that have no other data run wherever their constraints allow, and leave a drained machine.
/// 4. A command neither asks for the node of such a path, nor calls its data missing.
final class SharedJudge {
  /// A service's use of a path.
  private struct Use: Hashable {
    let service: String
    let path: String
  }

  private struct Writer {
    let task: ClusterTask
    let mount: Mount
    let machine: ModelMachine

    var use: Use { Use(service: task.serviceName, path: mount.source) }
  }

  /// False while the managers are of a release that makes no proofs.
  var provesPaths = true
  /// How often a writer has started on a directory with earlier data.
  private(set) var comparisons = 0
  private let machines: [ModelMachine]
  /// The machines that had the file system mounted during a command on a service with the path.
  private var proven: [String: Set<Int>] = [:]
  /// The paths that a machine has had on its own disk before any proof. Those are really several directories.
  private(set) var ambiguous: Set<String> = []
  private var spreading: Set<Use> = []
  /// The pairs of services that have been writing to a path on one machine.
  private var together: Set<Set<Use>> = []
  /// The tasks that were on a machine when it was lost, and those of them that the operator has declared dead.
  private var lost: Set<TaskID> = []
  private var overridden: Set<TaskID> = []

  init(machines: [ModelMachine]) { self.machines = machines }

  private var reached: Set<Int> { Set(machines.filter { $0.isConnected && $0.hasShare }.map(\.number)) }
  private var isWhole: Bool { machines.allSatisfy { $0.isConnected && $0.disk.unmounted == nil } }

  private var writers: [Writer] {
    machines.flatMap { machine in machine.containers.filter(\.isRunning).flatMap { writers(of: $0, on: machine) } }
  }

  private func writers(of container: ModelMachine.Container, on machine: ModelMachine) -> [Writer] {
    container.task.spec.sharedMounts.filter { !$0.readOnly }
      .map { Writer(task: container.task, mount: $0, machine: machine) }
  }

  private func isProven(_ path: String, on machine: ModelMachine) -> Bool {
    !ambiguous.contains(path) && proven[path]?.contains(machine.number) == true
  }

  // MARK: Commands and events

  func noteLoss(of machine: ModelMachine) { lost.formUnion(machine.containers.map(\.task.id)) }

  /// Notes a release or a failover, with which the operator says that a lost node is off.
  func noteOverride(on node: NodeID) {
    let tasks = machines.filter { $0.id == node }.flatMap(\.containers).map(\.task.id)
    overridden.formUnion(lost.intersection(tasks))
  }

  /// Notes that the operator has released a path on a node that is up, which gives up its proof too.
  func noteGivenUp(_ path: String) { proven[path]?.formIntersection(reached) }

  /// `deploy.replicas` spreads a service only over a path that it does not write to yet.
  func noteDeploy(of file: DataFile) {
    let used = Set(writers.map(\.use))
    for service in file.services where service.hasDeployReplicas && service.replicas ?? 1 > 1 {
      spreading.formUnion(uses(of: file.spec(of: service, from: .laptop)).filter { !used.contains($0) })
    }
  }

  func checkChange(_ change: DataJudge.Change) throws {
    let mounted = Set(change.before.services.filter { !$0.deleting }.flatMap { uses(of: $0.spec) }.map(\.path))
    for spec in change.services.compactMap({ change.after.service(named: $0)?.spec }) {
      // The replicas of a plain service, and those that create no path, are spread without any shared file system too.
      let isApart = spec.task.spreads || spec.stack == nil || !spec.task.pinsSlots
      if spec.mode.replicas.map({ $0 > 1 && isApart }) ?? true { spreading.formUnion(uses(of: spec)) }
      for path in uses(of: spec).map(\.path) {
        if !mounted.contains(path) { proven[path] = [] }
        if provesPaths, reached.count > 1 { proven[path, default: []].formUnion(reached) }
      }
    }
    for finding in change.findings where finding.kind == .dataMissing && finding.path.isOnShare {
      guard machines.allSatisfy({ isProven(finding.path, on: $0) }) else { continue }
      throw DataViolation(.sameData, "a command calls \(finding.path) missing")
    }
  }

  func checkQuestion(about path: String) throws {
    guard path.isOnShare, provesPaths, !ambiguous.contains(path), reached.count == machines.count else { return }
    throw DataViolation(.progress, "a command asks for the node of \(path)")
  }

  private func uses(of spec: ServiceSpec) -> [Use] {
    spec.task.sharedMounts.map { Use(service: spec.name, path: $0.source) }
  }

  // MARK: Containers

  func checkStart(of container: ModelMachine.Container, on machine: ModelMachine) throws {
    let name = container.task.displayName
    for path in container.task.spec.sharedMounts.map(\.source) where !machine.hasShare {
      if isProven(path, on: machine) { throw DataViolation(.sameData, "\(name) gets \(path) on a bare mount point") }
      ambiguous.insert(path)
    }
    for own in writers(of: container, on: machine) where isProven(own.use.path, on: machine) {
      comparisons += 1
      for other in writers where other.use.path == own.use.path && isProven(own.use.path, on: other.machine) {
        let pair: Set = [own.use, other.use]
        guard pair.isDisjoint(with: spreading) else { continue }
        if other.machine === machine { together.insert(pair) }
        guard other.machine !== machine, pair.count == 1 || together.contains(pair) else { continue }
        let tasks = [own.task.id, other.task.id]
        let isLong = !own.mount.createsSource || !other.mount.createsSource
        if !(isLong ? lost : overridden).isDisjoint(with: tasks) { continue }
        throw DataViolation(
          .oneWriter, "\(name) writes to \(own.use.path) while \(other.task.displayName) does on \(other.machine.id)")
      }
    }
  }

  func checkAtRest(_ view: StoreView) throws {
    if machines.contains(where: { !$0.share.tokens.isEmpty }) { throw DataViolation(.progress, "a token is left") }
    let current = Set(writers.map(\.use))
    together = together.filter(current.isSuperset)
    guard isWhole else { return }
    lost = []
    overridden = []
    spreading = spreading.filter { view.service(named: $0.service).map { $0.spec.mode.replicas != 1 } ?? false }
    let running = Set(machines.flatMap(\.containers).filter(\.isRunning).map(\.task.id))
    for task in view.tasks.sorted(on: \.displayName) where task.isMeantToRun && !running.contains(task.id) {
      guard !choices(for: task.serviceName, view).isEmpty else { continue }
      throw DataViolation(.progress, "\(task.displayName) waits for shared data: \(task.status.message)")
    }
  }

  func checkDrain(of machine: ModelMachine, _ view: StoreView) throws {
    for writer in writers where isWhole && writer.machine === machine {
      guard choices(for: writer.task.serviceName, view).contains(where: { $0 !== machine }) else { continue }
      throw DataViolation(.progress, "\(writer.task.displayName) stays on a drained node")
    }
  }

  /// The machines that could run the service together with all that share a path with it. Empty if one of those
  /// services is global, or has or has had data that is not proven to be shared.
  private func choices(for service: String, _ view: StoreView) -> [ModelMachine] {
    var paths = Set(view.service(named: service).map { uses(of: $0.spec).map(\.path) } ?? [])
    var group: [ClusterService] = []
    for _ in ModelShare.paths {
      group = view.services.filter { !paths.isDisjoint(with: uses(of: $0.spec).map(\.path)) }
      paths.formUnion(group.flatMap { uses(of: $0.spec) }.map(\.path))
    }
    let isFree = group.allSatisfy { service in
      service.spec.mode != .global && !service.deleting
        && ([service.spec.task] + service.revisions.map(\.task)).allSatisfy { task in
          task.imageVolumes.isEmpty && task.sharedMounts.count == task.container.mounts.count
        }
    }
    guard !group.isEmpty, isFree, machines.allSatisfy({ machine in paths.allSatisfy { isProven($0, on: machine) } })
    else { return [] }
    return machines.filter { machine in group.allSatisfy { $0.spec.allows(node: view.node(machine.id)) } }
  }
}

extension TaskSpec {
  var sharedMounts: [Mount] { container.mounts.filter(\.source.isOnShare) }
}
