package import ClusterModel
import Containerd
package import Logging
import NIOConcurrencyHelpers
import VolumeStorage

/// Mounts a container's volumes, checks the sources of its bind mounts, and empties the trash.
///
/// A task carries its volume bindings, so this reconciler needs no other desired state. It has nothing to release: data
/// outlives containers, and a network volume's mount ends with its container.
package struct VolumeReconciler: NodeReconciler {
  /// Throws when the source of a bind mount is missing or does not answer.
  package typealias CheckBinds = @Sendable (ContainerSpec) async throws -> Void

  /// The maximum number of concurrent checks of one bind source. It must stay below the number of pending checks that
  /// `NodePath` treats as a hung file system.
  private static let parallelChecks = 32

  let mounter: VolumeMounter
  let paths: PathGuard
  let copies: CopyStore
  private let checkBinds: CheckBinds
  private let logger: Logger
  /// The host paths of tasks that already run, queued for `PathGuard` to record in the background.
  private let pathsInUse = AsyncStream<VolumeBinding>.makeStream()
  /// The writable paths of tasks that have already started, queued to be recorded in the background. An earlier release
  /// may have started those tasks without recording their paths.
  private let writablePaths = AsyncStream<String>.makeStream()
  private let seenWritablePaths = NIOLockedValueBox<Set<String>>([])
  /// A concurrency limit for each bind source, so that a hung file system delays only the tasks that mount it.
  private let gates = NIOLockedValueBox<[String: Gate]>([:])

  /// - Parameters:
  ///   - directory: where the volumes' data is kept.
  ///   - notesDirectory: where the host paths that were mounted are recorded; nil for `directory`.
  ///   - runDirectory: where mount points are created. No other node may use it.
  ///   - mountTimeout: nil for the default.
  package init(
    directory: String, notesDirectory: String? = nil, runDirectory: String, mountTimeout: Duration? = nil,
    logger: Logger = Logger(label: "volumes"), checkBinds: @escaping CheckBinds
  ) {
    let directories = VolumeDirectories(root: directory, notesRoot: notesDirectory)
    mounter = VolumeMounter(directories: directories, runDirectory: runDirectory, timeout: mountTimeout)
    paths = PathGuard(directories: directories, timeout: mountTimeout)
    copies = CopyStore(directories: directories)
    self.checkBinds = checkBinds
    self.logger = logger
  }

  /// Records the host paths of tasks that have already started, because Warren 0.2.0 did not. After a reboot, each
  /// path's recorded mount point reveals whether its disk is missing.
  package func take(_ state: Assignment) async {
    for path in state.tasks.updated.filter({ $0.status.state != .assigned }).flatMap(\.writablePaths)
    where seenWritablePaths.withLockedValue({ $0.insert(path).inserted }) {
      writablePaths.continuation.yield(path)
    }
    for task in state.tasks.updated where task.status.state == .running && !task.awaitsVerification {
      for binding in task.paths + task.volumes where binding.hostPath != nil && !paths.hasNote(of: binding) {
        pathsInUse.continuation.yield(binding)
      }
    }
  }

  package func run() async {
    let trash = mounter.directories.trash
    let collector = TrashCollector(trash: trash, logger: logger) {
      // Spare the trash if removing point-in-time copies will free the space, because those copies can be recreated.
      DiskSpace(of: trash.root)?.isLow == true && !copies.willFreeRoom
    }
    await withDiscardingTaskGroup { group in
      group.addTask { await collector.run() }
      group.addTask { for await path in writablePaths.stream { await noteWritable(path) } }
      for await binding in pathsInUse.stream { group.addTask { await note(binding) } }
    }
  }

  package func prepare(_ request: ContainerRequest, create: CreateContainer) async throws -> CreatedContainer {
    let task = request.container.task
    let image = try request.inputs.image.prepared("image")
    // Check all paths before creating any. A directory created where a disk is not mounted would hide the missing disk.
    for binding in task.paths + task.volumes {
      guard let path = binding.hostPath else { continue }
      if let mount = binding.mount { try await paths.mounts.awaitMount(mount, at: path, progress: request.progress) }
      try await reportingDelay("waiting for the file system of \(path)", to: request.progress) {
        try await paths.check(binding, of: task)
      }
    }
    // Start with the sources that Warren creates, because creating one may also create another source as its parent.
    let binds = task.spec.container.mounts.filter { $0.kind == .bind }
    for mount in binds.filter(\.createsSource) + binds.filter({ !$0.createsSource }) {
      try await reportingDelay("waiting for the file system of \(mount.source)", to: request.progress) {
        try await prepareSource(of: mount, in: task.spec.container)
      }
    }
    let bindings = task.allVolumes(imageVolumes: image.prepared.config.volumes)
    let limit = ContainerSpec.mostAnonymousVolumes
    guard bindings.count(where: \.isAnonymous) <= limit else {
      throw WarrenError(
        .failedPrecondition, "it would have more than \(limit) anonymous volumes; mount one volume above them")
    }
    let opened = bindings.map { binding in
      var binding = binding
      binding.options = request.inputs.volumeOptions[binding.volumeID] ?? binding.options
      return binding
    }
    return try await mounter.withMounts(opened, of: task, image: image.withDirectory, progress: request.progress) {
      var inputs = request.inputs
      inputs.mounts += $0
      inputs.volumes = bindings
      inputs.livePaths = try await livePaths(of: task, besides: inputs.mounts)
      if task.spec.container.labels[Drill.label] != nil {
        let exposed = inputs.livePaths.reduce(binds) { $1.replacingCopy(in: $0) }
        inputs.mounts += try await PipeMasks.mounts(
          for: exposed, among: exposed + task.spec.container.mounts + inputs.mounts)
      }
      var unnoted: [String] = []
      for path in task.writablePaths where await !noteWritable(path) { unnoted.append(path) }
      return try await mounter.withPinned(binds.map(\.source) + inputs.livePaths.map(\.source), written: unnoted) {
        inputs.pinnedSources = $0
        for binding in task.paths + task.volumes { await note(binding) }
        return try await create(inputs)
      }
    }
  }

  package func sweep(_ wanted: @Sendable () async -> WantedContainers) async throws {
    // Ignore errors, so that a leftover directory cannot keep the worker from starting. The next sweep tries again.
    try? await mounter.directories.removeLeftovers()
  }

  /// Records that a host path is in use. A failure is only logged, because a full disk must not keep a task from
  /// starting.
  private func note(_ binding: VolumeBinding) async {
    do { try await paths.note(binding) } catch {
      if Task.isCancelled { return }
      logger.warning("volume.path-not-noted", metadata: ["name": "\(binding.name)", "error": "\(error)"])
    }
  }

  /// Records that a container can write to the path.
  /// - Returns: false if the record could not be written.
  @discardableResult private func noteWritable(_ path: String) async -> Bool {
    do { try await mounter.noteWritable(path) } catch {
      if Task.isCancelled { return false }
      logger.warning("volume.path-not-noted", metadata: ["name": "\(path)", "error": "\(error)"])
      return false
    }
    return true
  }

  /// Returns the task's `LivePath`s whose original is usable on this node. If an original is gone, or its file system
  /// hangs, the task uses the uploaded copy instead.
  private func livePaths(of task: ClusterTask, besides mounts: [Mount]) async throws -> [LivePath] {
    let spec = task.spec.container
    let targets = (spec.mounts + mounts).map(\.target) + spec.options.dockerAPIPaths
    var found: [LivePath] = []
    for path in spec.livePaths(on: task.nodeID) {
      do {
        for source in path.requiredPaths(among: targets) {
          try await prepareSource(of: Mount(kind: .bind, source: source, target: path.target), in: spec)
        }
        found.append(path)
      } catch {
        try Task.checkCancellation()
        logger.warning("volume.copy-used", metadata: ["task": "\(task.id)", "error": "\(error)"])
      }
    }
    return found
  }

  private func prepareSource(of mount: Mount, in spec: ContainerSpec) async throws {
    if mount.createsSource { try await mounter.makeDirectory(mount.source) }
    let gate = gates.withLockedValue { gates in
      let gate = gates[mount.source] ?? Gate(limit: Self.parallelChecks)
      gates[mount.source] = gate
      return gate
    }
    try await gate.enter()
    defer { gate.leave() }
    var single = spec
    single.mounts = [mount]
    try await checkBinds(single)
  }
}

extension ClusterTask {
  /// The host paths that the task can write to, including through a volume with `o=bind`. Parents come before their
  /// children.
  fileprivate var writablePaths: [String] {
    (spec.writableBinds.map(\.source.normalisedPath) + writableBoundPaths).sorted()
  }

  /// The host paths that the task can write to through a volume with `o=bind`.
  var writableBoundPaths: [String] {
    volumes.filter { spec.container.mount(at: $0.target)?.readOnly != true }.compactMap(\.hostPath)
  }
}
