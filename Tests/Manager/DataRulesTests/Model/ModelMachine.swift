import ClusterModel

@testable import ClusterStore
@testable import Dispatching
@testable import Orchestration

/// A model of a worker's handling of data, after `Agent`, `PathGuard` and `VolumeDirectories`.
final class ModelMachine {
  enum Obstacle: Equatable {
    case writer
    case missingMount
    case missingData(target: String)
  }

  struct Container {
    var task: ClusterTask
    /// The directory on the machine for each mount target. Empty until the container first starts.
    var directories: [String: String] = [:]
    /// The marker that the container found or wrote at each target, at its last start.
    var markers: [String: Marker] = [:]
    var starts = 0
    var isRunning = false
    var obstacle: Obstacle?
    /// Counts down once the container is no longer wanted.
    var ticksToStop: Int?
  }

  private static let stopTicks = 3

  let number: Int
  /// All node names that the machine has had, the current one last.
  var names: [NodeID]
  var isConnected = true
  var isOff = false
  var disk = ModelDisk()
  var share: ModelShare
  /// How the machine has mounted `share`.
  var shareMount = ModelShare.mount
  var replicas: [StandbyGroupID: Replica] = [:]
  var trees: [StandbyGroupID: ModelTrees] = [:]
  var containers: [Container] = []
  private let bug: SeededDataBug?

  var id: NodeID { names[names.count - 1] }
  var isStopping: Bool { containers.contains { $0.ticksToStop != nil } }

  init(number: Int, share: ModelShare, bug: SeededDataBug?) {
    self.number = number
    self.share = share
    self.bug = bug
    names = [NodeID("n\(number)")]
  }

  /// Stops the containers, which start again by themselves, even without a manager.
  func reboot() {
    for index in containers.indices { containers[index].isRunning = false }
  }

  func powerOff() {
    isConnected = false
    isOff = true
    containers.removeAll { $0.ticksToStop != nil }
    reboot()
  }

  func crash(_ task: TaskID) {
    for index in containers.indices where containers[index].task.id == task { containers[index].isRunning = false }
  }

  /// Runs one second of the worker.
  /// - Parameter started: called with each container that starts.
  /// - Returns: the worker's reports to the managers.
  func tick(_ view: StoreView, now: Timestamp, started: (inout Container) throws -> Void) throws -> [StatusReport] {
    if isOff { return [] }
    let assigned = isConnected ? view.tasks(onNode: id).filter { $0.isPlaced && !$0.status.state.isTerminal } : []
    let tasks = assigned.sorted { $0.id < $1.id }
    if isConnected { follow(tasks) }
    for index in containers.indices { containers[index].ticksToStop? -= 1 }
    let stopping = containers.filter { $0.ticksToStop != nil }.map(\.task.id)
    containers.removeAll { container in container.ticksToStop.map { $0 <= 0 || !container.isRunning } ?? false }
    for index in containers.indices where !containers[index].isRunning {
      var container = containers[index]
      guard isConnected || container.starts > 0 else { continue }
      container.obstacle = obstacle(to: container)
      if container.obstacle == nil {
        mount(&container)
        try started(&container)
        container.starts += 1
        container.isRunning = true
      }
      containers[index] = container
    }
    return tasks.compactMap { report(on: $0, hasStopped: stopping.contains($0.id), now: now) }
  }

  private func follow(_ tasks: [ClusterTask]) {
    for index in containers.indices where containers[index].ticksToStop == nil {
      guard let task = tasks.first(where: { $0.id == containers[index].task.id }), task.desiredState == .running else {
        containers[index].ticksToStop = Self.stopTicks
        continue
      }
      guard !task.paths.isEmpty, !task.awaitsVerification, task.paths != containers[index].task.paths else { continue }
      containers[index].task.paths = task.paths
      if containers[index].isRunning { for binding in task.paths { disk.note(binding) } }
    }
    for task in tasks where task.desiredState == .running && !task.awaitsVerification {
      if !containers.contains(where: { $0.task.id == task.id }) { containers.append(Container(task: task)) }
    }
  }

  /// - Parameter hasStopped: whether the task was told to stop, although a restored store may still want it.
  private func report(on task: ClusterTask, hasStopped: Bool, now: Timestamp) -> StatusReport? {
    var status = task.status
    status.nextImage = task.nextImage.map { ImageFetch($0) }
    if let container = containers.first(where: { $0.task.id == task.id }) {
      if container.ticksToStop != nil { return nil }
      status.state = container.isRunning ? .running : .waiting
      status.message = container.obstacle.map { "\($0)" } ?? ""
      if status.state < task.status.state { status.attempt += 1 }
      status.attempt = max(status.attempt, container.starts - 1)
      if container.starts > 0 {
        status.hasMountedVolumes = true
        status.anonymousVolumes = Self.bindings(of: task).filter(\.isAnonymous).map(\.target)
      }
    } else if task.desiredState != .running || hasStopped {
      status.state = .shutdown
    }
    if status == task.status { return nil }
    status.since = now
    return StatusReport(node: id, update: TaskStatusUpdate(taskID: task.id, status: status))
  }

  private func obstacle(to container: Container) -> Obstacle? {
    let task = container.task
    for old in containers where old.ticksToStop != nil && bug != .doesNotWaitForWriters {
      let own = Self.writtenPaths(of: task)
      let sharesPath = Self.writtenPaths(of: old.task).contains { own.contains(where: $0.overlaps) }
      let sharesVolume =
        task.volumes.contains { old.task.uses(data: $0.dataID) }
        || old.task.volumes.contains { task.uses(data: $0.dataID) }
      let isTied = !task.volumes.isEmpty || Ties(of: task, service: nil).hold(against: .loss)
      let isSuccessor = old.task.displayName == task.displayName && isTied
      if sharesPath || sharesVolume || isSuccessor { return .writer }
    }
    if bug != .doesNotWaitForMounts, task.paths.contains(where: { ![nil, mount(holding: $0.path)].contains($0.mount) })
    {
      return .missingMount
    }
    let wasMounted = container.starts > 0 || task.status.hasMountedVolumes
    for binding in task.paths where bug != .makesMissingPaths {
      let hadData = !binding.isNew || wasMounted || disk.notes.contains { $0.dataID == binding.dataID }
      if hadData, self[holding: binding.path].isMissing(binding.path, notedAs: binding.dataID) {
        return .missingData(target: binding.target)
      }
    }
    for binding in Self.bindings(of: task) where binding.options.isEmpty {
      let copy = disk.copy(binding.dataID)
      if copy?.deletedAt != nil { return .missingData(target: binding.target) }
      guard copy == nil, !binding.isNew || wasMounted, bug != .makesMissingVolumes else { continue }
      return .missingData(target: binding.target)
    }
    return nil
  }

  private func mount(_ container: inout Container) {
    let task = container.task
    for mount in task.spec.container.mounts where mount.kind == .bind {
      container.directories[mount.target] = mount.source
    }
    for binding in task.paths { disk.note(binding) }
    for binding in Self.bindings(of: task) {
      guard binding.options.isEmpty else {
        container.directories[binding.target] = binding.options.device
        if binding.note != nil { disk.note(binding) }
        continue
      }
      disk.update(binding.dataID) { copy in
        copy.name = binding.name
        copy.notes = copy.notes.adding(binding.note)
        copy.usedAt = [copy.usedAt, binding.boundAt].compactMap(\.self).max()
        copy.owner = binding.isAnonymous ? task.newAnonymousVolume(at: binding.target).owner : nil
      }
      let subpath = task.spec.container.mount(at: binding.target)?.subpath ?? ""
      let directory = ModelDisk.directory(of: binding.dataID)
      container.directories[binding.target] = subpath.isEmpty ? directory : "\(directory)/\(subpath)"
    }
    for directory in container.directories.values { self[holding: directory].make(directory) }
  }

  private static func bindings(of task: ClusterTask) -> [VolumeBinding] {
    task.allVolumes(imageVolumes: task.spec.imageVolumes)
  }

  private static func writtenPaths(of task: ClusterTask) -> [String] {
    task.spec.writtenPaths + task.volumes.filter { !$0.options.isEmpty }.map(\.options.device)
  }
}
