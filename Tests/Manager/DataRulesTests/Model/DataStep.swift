import ClusterModel

@testable import ClusterStore
@testable import DataRules
@testable import ManagerCore
@testable import ManagerTestKit

/// One thing that the operator does, or that happens to a machine. A `pick` chooses among what exists at that time.
enum DataStep: Hashable {
  /// A seed picks by number. A stored trace has the label of what was picked, so that it keeps its meaning.
  enum Pick: Hashable, CustomStringConvertible {
    case number(Int)
    case label(String)

    var description: String {
      switch self {
      case .number(let number): "?\(number)"
      case .label(let label): label
      }
    }

    /// Matches a label without its node if need be, so that data which is now on another node is still picked.
    func index(among labels: [String]) -> Int? {
      switch self {
      case .number(let number): labels.isEmpty ? nil : number % labels.count
      case .label(let label):
        labels.firstIndex(of: label) ?? labels.firstIndex { $0.prefix { $0 != "@" } == label.prefix { $0 != "@" } }
      }
    }
  }

  case deploy(DataFile, DataClient, prunes: Bool, usesLocal: Bool)
  case rollBackStack(String)
  case deleteStack(String, withVolumes: Bool, now: Bool)
  case scale(pick: Pick, to: Int)
  case restart(pick: Pick)
  case renew(pick: Pick, now: Bool)
  case rollBackService(pick: Pick)
  case deleteService(pick: Pick)
  case deleteVolume(pick: Pick, now: Bool)
  case prune(all: Bool)
  case undelete(pick: Pick, replaces: Bool)
  case adopt(pick: Pick)
  case release(pick: Pick)
  case move(pick: Pick, to: Int)
  case importVolume(String, on: Int, replaces: Bool, now: Bool)
  case addStandby(pick: Pick)
  case failOver(pick: Pick, losesNode: Bool)
  /// The volume's writer fails from now on, because of its data.
  case damage(pick: Pick)
  case backUpVolumes
  case restoreVolume(pick: Pick)
  /// A container exits, and its node starts it again.
  case crash(pick: Pick)
  /// The operator runs what the waiting tasks offer.
  case followChoices
  case drain(Int)
  /// The machine is lost. If it has shut down before, the time for its reboot is up.
  case cutOff(Int)
  /// The machine announces a reboot, and stays off until the next `heal`.
  case shutDown(Int)
  case reboot(Int, without: String?)
  case rejoin(Int)
  /// The machine's disk stays nearly full, so its trash gives up all that it may.
  case runShort(Int)
  /// Every machine is connected again, with all its disks.
  case heal
  case backUp
  case restore(pick: Pick)
  case upgrade
  /// Lets time pass; with nil, until nothing happens any more.
  case wait(seconds: Int?)

  static let kinds = 33

  /// The name of the case, such as `deploy`.
  var kind: String { Mirror(reflecting: self).children.first?.label ?? "\(self)" }

  /// - Throws: a `WarrenError` when the command is refused.
  func perform(on cluster: DataCluster) throws {
    func choose<Choice>(_ pick: Pick, _ choices: [Choice], _ text: (Choice) -> String) throws -> Choice {
      let texts = choices.map(text)
      let labels = texts.enumerated().map { index, text in
        text + String(repeating: "+", count: texts[..<index].count { $0 == text })
      }
      guard let index = pick.index(among: labels) else { throw WarrenError(.notFound, "there is nothing to pick") }
      cluster.picked = labels[index]
      return choices[index]
    }
    func service(_ pick: Pick) throws -> String {
      try choose(pick, cluster.view.services.map(\.spec.name).sorted()) { $0 }
    }
    func record(_ pick: Pick, where fits: (ClusterVolume) -> Bool) throws -> ClusterVolume {
      try choose(pick, cluster.records.filter(fits)) { VolumeCopy($0).label(on: $0.nodeID) }
    }
    switch self {
    case .deploy(let file, let client, let prunes, let usesLocal):
      try cluster.choosingPaths { try cluster.deploy(file, from: client, prunes: prunes, usesLocal: usesLocal) }
    case .rollBackStack(let stack): try cluster.rollBack(stack: stack)
    case .deleteStack(let stack, let withVolumes, let now):
      try cluster.delete(stack: stack, withVolumes: withVolumes, now: now)
    case .scale(let pick, let replicas): try cluster.scale(service(pick), to: replicas)
    case .restart(let pick): try cluster.restart(service(pick))
    case .renew(let pick, let now): try cluster.renew(service(pick), now: now)
    case .rollBackService(let pick): try cluster.rollBack(service: service(pick))
    case .deleteService(let pick): try cluster.delete(service: service(pick))
    case .deleteVolume(let pick, let now):
      guard case .number(let number) = pick else {
        return try cluster.delete(volume: record(pick) { _ in true }, now: now)
      }
      let users = number % 4 == 0 ? [:] : cluster.view.volumeUsers()
      try cluster.delete(volume: record(.number(number / 4)) { users[$0.id] == nil }, now: now)
    case .prune(let all): try cluster.prune(all: all)
    case .undelete(let pick, let replaces):
      let trash = cluster.trash.filter { !Self.isOfGlobalService($0.copy.name) }
      try cluster.undelete(choose(pick, trash, \.label), replaces: replaces)
    case .adopt(let pick):
      try cluster.adopt(
        choose(pick, cluster.unknownVolumes.filter { !Self.isOfGlobalService($0.copy.name) }, \.label))
    case .release(let pick): try cluster.release(record(pick) { !Self.isOfGlobalService($0.name) })
    case .move(let pick, let machine):
      try cluster.move(record(pick) { !$0.isPath && !Self.isOfGlobalService($0.name) }, to: machine)
    case .importVolume(let name, let machine, let replaces, let now):
      try cluster.importVolume(name, on: machine, replaces: replaces, now: now)
    case .addStandby(let pick):
      try cluster.addStandby(to: record(pick) { $0.obstacleToStandby == nil && !Self.isOfGlobalService($0.name) })
    case .failOver(let pick, let losesNode):
      let volume = try record(pick) { $0.standby != nil }
      if losesNode, let machine = cluster.reach(volume.nodeID) { try cluster.cutOff(machine.number) }
      try cluster.failOver(volume)
    case .damage(let pick): try cluster.damage(record(pick) { $0.standby != nil })
    case .backUpVolumes: cluster.backUpVolumes()
    case .restoreVolume(let pick):
      let saved = cluster.snapshots.map(\.volumeID)
      try cluster.restore(volume: record(pick) { saved.contains($0.id) && $0.hasData && !$0.isRetired })
    case .crash(let pick):
      let running = cluster.machines.flatMap(\.containers).filter(\.isRunning).map(\.task)
      let task = try choose(pick, running.sorted(on: \.displayName), \.displayName)
      for machine in cluster.machines { machine.crash(task.id) }
    case .followChoices: try cluster.followChoices()
    case .drain(let machine): try cluster.drain(machine)
    case .cutOff(let machine): try cluster.cutOff(machine)
    case .shutDown(let machine): try cluster.shutDown(machine)
    case .reboot(let machine, let point):
      cluster.reboot(machine, without: point)
      guard point == ModelDisk.volumesRoot else { return }
      try cluster.settle()
      cluster.reboot(machine)
    case .rejoin(let machine): try cluster.rejoin(machine)
    case .runShort(let machine): try cluster.runShort(machine)
    case .heal:
      for machine in cluster.machines {
        if machine.disk.unmounted != nil { cluster.reboot(machine.number) }
        if !machine.isConnected { try cluster.reconnect(machine.number) }
      }
    case .backUp: cluster.backUp()
    case .restore(let pick):
      try cluster.restore(cluster.backups[choose(pick, Array(cluster.backups.indices)) { "\($0 + 1)" }])
    case .upgrade:
      try cluster.settle()
      let starts = cluster.starts
      try cluster.upgrade()
      try cluster.settle()
      if cluster.starts != starts { throw DataViolation(.sameData, "the upgrade restarts a task") }
    case .wait(let seconds):
      guard let seconds else { return try cluster.settle() }
      for _ in 0..<seconds { try cluster.tick() }
    }
  }

  /// A global service's volume belongs to its node, so the operator never gives it other data.
  private static func isOfGlobalService(_ name: String) -> Bool { name.contains(DataOperator.globalService) }
}

extension VolumeCopy {
  /// A label without ids, since those differ whenever the planner changes.
  fileprivate func label(on node: NodeID?) -> String {
    "\(owner.map { "\($0.serviceName).\($0.slot):\($0.target)" } ?? name)@\(node ?? "")"
  }
}

extension DataSurvey.Found {
  fileprivate var label: String { copy.label(on: node) }
}
