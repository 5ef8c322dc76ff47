import ClusterModel
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit
@testable import Orchestration

/// The operator runs the commands that waiting tasks offer.
extension DataCluster {
  /// With all machines in reach, the offered commands must start every task. Otherwise only one command is tried.
  func followChoices() throws {
    try settle()
    guard judge.isWhole else {
      for task in judge.waitingTasks(in: view) where !task.isPlaced {
        if let choice = task.dataFindings.first(where: { $0.remedy != nil }) { return try follow(choice, of: task) }
      }
      return
    }
    var redeployed: Set<ServiceID> = []
    for _ in 0..<40 {
      guard let task = judge.waitingTasks(in: view).first else { return }
      trace.append("#   \(task.displayName) waits: \(task.status.message)")
      let waitsForRemovedNode = !task.isPlaced && task.dataFindings.contains { $0.node.flatMap(view.node) == nil }
      if waitsForRemovedNode, redeployed.insert(task.serviceID).inserted {
        try redeploy(task)
      } else {
        try followAnyChoice()
      }
      try settle()
    }
    throw DataViolation(.wayOut, "the offered commands do not start every task")
  }

  /// Deploys again, which has to follow a machine that has rejoined, unless the deploy is refused.
  private func redeploy(_ task: ClusterTask) throws {
    do { try choosingPaths { try restart(task.serviceName) } } catch is WarrenError { return }
    try settle()
    for waiting in judge.waitingTasks(in: view) where waiting.serviceID == task.serviceID {
      try judge.checkFollowed(by: waiting)
    }
  }

  /// Runs the first offered command that is accepted, since one may be refused until another task is dealt with.
  private func followAnyChoice() throws {
    var refusals: [String] = []
    for task in judge.waitingTasks(in: view) {
      let offered = task.dataFindings.filter { $0.remedy != nil }.map { choice in { try self.follow(choice, of: task) }
      }
      for command in task.isPlaced ? [{ try self.followNode(of: task) }] : offered {
        do {
          return try choosingPaths(command)
        } catch let error as WarrenError {
          refusals.append("\(error)")
        }
      }
    }
    throw DataViolation(.wayOut, "every choice is refused: \(refusals)")
  }

  private func follow(_ choice: Finding, of task: ClusterTask) throws {
    trace.append("#   follows: \(choice.text)")
    let record = records.first { $0.name == choice.object.name && $0.nodeID == choice.node }
    let words = choice.text.split(separator: " ").map(String.init)
    let argument = words[words.count - 1]
    let service = words[words.count - 3]
    switch (choice.remedy, record) {
    case (.adopt, let record?): try update { try Rebinding.keep(record, in: &$0) }
    case (.adopt, nil):
      guard let machine = machines.first(where: \.isConnected) else { throw Self.unreachable }
      let slot = DataSlot(task, of: view.service(task.serviceID)).user.slot
      try choose(PathChoice(path: choice.path, service: task.serviceName, slot: slot), on: machine.number)
    case (.create, nil):
      let volume = ClusterVolume(id: newID(), name: choice.object.name)
      try update {
        try VolumeRecords.create(volume, in: &$0)
        try Rebinding.keep(volume, in: &$0)
      }
    case (.move, let record?):
      guard let target = reach(NodeID(argument)) else { throw Self.unreachable }
      try move(record, to: target.number)
    case (.removeConstraint, _): try edit(service) { $0.placement.constraints.removeAll { $0 == argument } }
    case (.removeMount, _): try edit(service) { $0.container.mounts.removeAll { $0.target == argument } }
    // A volume can share its group's standby without asking for one. The release then advises removing the standby.
    case (.release, let record?) where view.failoverAdvice(for: record) != nil: try removeStandby(of: record)
    case (.release, let record?): try release(record)
    case (.removeStandby, let record?): try removeStandby(of: record)
    case (.useLocal, _):
      let named = words.firstIndex(of: "project").map { words[$0 + 1] }
      try useLocal(choice.path, of: named, for: task)
    default: throw DataViolation(.wayOut, "\(task.displayName) offers no command: \(choice.text)")
    }
    if [.adopt, .create].contains(choice.remedy) {
      judge.noteChoice(of: record ?? ClusterVolume(id: "", name: choice.object.name))
    }
  }

  /// Follows the advice of a node that lacks a directory, as `PathGuard` and `VolumeDirectories` give it.
  private func followNode(of task: ClusterTask) throws {
    let container = machines.flatMap(\.containers).first { $0.task.id == task.id }
    guard case .missingData(let target) = container?.obstacle else { throw Self.unreachable }
    let binding = (task.allVolumes(imageVolumes: task.spec.imageVolumes) + task.paths).first { $0.target == target }
    let record = binding.flatMap { view.volume($0.volumeID) }
    if let found = trash.first(where: { $0.copy.dataID == binding?.dataID }) { return try undelete(found) }
    if binding?.isAnonymous == true { return try renew(task.serviceName) }
    // For data with a standby, both a release and a restart advise removing the standby first.
    if let record, view.failoverAdvice(for: record) != nil { return try removeStandby(of: record) }
    if let record, !record.isPath { try release(record) } else { try restart(task.serviceName) }
  }

  private func edit(_ service: String, _ change: (inout TaskSpec) -> Void) throws {
    var spec = try find(service).spec
    change(&spec.task)
    try update(spec.name, .with { $0.spec = spec.wire })
  }

  private func removeStandby(of record: ClusterVolume) throws {
    try update { _ = try StandbyPolicies.removeStandby(of: record.id.rawValue, force: true, in: &$0) }
  }

  /// Deploys a stored service that mounts the path with `--use-local`, from the first machine where that is accepted.
  /// - Parameter project: nil for the task's own project.
  private func useLocal(_ path: String, of project: String?, for task: ClusterTask) throws {
    let own = try find(task.serviceName).spec
    let user = ([own] + view.services.filter { !$0.deleting }.map(\.spec).sorted(on: \.name)).first { spec in
      spec.project == project ?? own.project
        && spec.task.container.mounts.contains { $0.dataPath?.overlaps(path: path) == true }
    }
    let file = DataFile(of: user ?? own)
    var refusal = Self.unreachable
    let clients = machines.filter(\.isConnected).map { DataClient.on($0.number, "/home/fresh") }
    for prunes in [false, true] where !prunes || refusal.message.contains("deploy with --prune") {
      for client in clients {
        do {
          _ = try deploy(file, from: client, prunes: prunes, usesLocal: true)
          return
        } catch let error as WarrenError { refusal = error }
      }
    }
    throw refusal
  }
}

extension DataFile {
  /// The file that declares this service alone.
  fileprivate init(of spec: ServiceSpec) {
    let label = spec.task.placement.constraints.first { $0.hasPrefix("node.labels") }
    let prefix = "\(spec.stack ?? "")_"
    var service = DataService(String(spec.name.trimmingPrefix(prefix)), replicas: spec.mode.replicas)
    service.image = spec.task.container.image
    service.spreads = !spec.task.placement.spread.isEmpty
    service.mounts = spec.task.container.mounts.filter { !$0.target.dropFirst().contains("/") }.map { mount in
      if let path = spec.task.variable(mount.target.dropFirst()) ?? mount.dataPath {
        return mount.readOnly ? .reads(path) : path.isOnShare && !mount.createsSource ? .expects(path) : .path(path)
      }
      if mount.source.hasSuffix("device") { return .bindVolume("device") }
      if mount.source.hasPrefix(prefix) { return .volume(String(mount.source.dropFirst(prefix.count))) }
      return mount.isAnonymousVolume ? .anonymous : .named(mount.source)
    }
    self.init(service, stack: spec.stack, machine: label?.last?.wholeNumberValue)
  }
}
