package import ClusterModel
import Containerd
import LogFiles
import VolumeStorage

/// Handles a manager's direct requests to this node, such as for logs, exec, images and volumes.
package struct WorkerOperations: NodeOperations {
  let agent: Agent
  let runtime: ContainerdRuntime
  private let volumes: VolumeMounter
  private let paths: PathGuard
  private let restorer: SnapshotRestorer
  private let copies: DataCopier
  package let backups: (any BackupOperations)?
  package let replicas: (any ReplicaOperations)?
  package let leases: (any LeaseOperations)?
  private let replication: ReplicationReconciler?
  private let cluster: ClusterRouting?
  private let prober: PortProber?
  private let address: AddressReconciler?
  package let recorder: UsageRecorder?
  private let now: @Sendable () -> Timestamp

  package init(
    agent: Agent, runtime: ContainerdRuntime, volumes: VolumeReconciler, copies: DataCopier,
    backups: BackupReconciler? = nil, replicas: ReplicationReconciler? = nil, grantor: StandbyGrantor? = nil,
    cluster: ClusterRouting?,
    prober: PortProber? = nil, address: AddressReconciler? = nil, recorder: UsageRecorder? = nil,
    now: @escaping @Sendable () -> Timestamp
  ) {
    self.now = now
    self.agent = agent
    self.runtime = runtime
    self.volumes = volumes.mounter
    paths = volumes.paths
    restorer = SnapshotRestorer(
      agent: agent, directories: volumes.mounter.directories, copies: copies, standbys: replicas)
    self.copies = copies
    self.backups = backups
    self.replicas = replicas
    replication = replicas
    leases = grantor
    self.cluster = cluster
    self.prober = prober
    self.address = address
    self.recorder = recorder
  }

  package func logs(of task: TaskID, _ query: LogQuery) async throws -> AsyncThrowingStream<[LogLine], any Error> {
    guard await agent.has(task) else { throw await agent.missing(task) }
    return LogReader(directory: runtime.logDirectory(task), notesGaps: true).batches(query) { [agent] in
      guard let container = try? await agent.container(of: task) else { return true }
      return container.state.isTerminal
    }
  }

  package func exec(
    in task: TaskID, _ command: ExecCommand, input: AsyncStream<ExecInput>
  ) async throws -> AsyncThrowingStream<ExecOutput, any Error> {
    let container = try await agent.container(of: task)
    if command.arguments.isEmpty, command.port == nil {
      return try await runtime.attachments.attach(to: container.id, size: command.size, input: input)
    }
    guard container.state == .running else {
      throw WarrenError(
        .failedPrecondition, "Task \(task) is not running (it is \(container.state)); see 'warren task inspect \(task)'"
      )
    }
    if let port = command.port {
      return try await runtime.connect(to: port, of: agent.status(of: task), input: input)
    }
    // Check containerd first, so that a hung containerd is reported after 5 s instead of after exec's own timeout.
    _ = try await runtime.version(within: .seconds(5))
    return try await runtime.containerStore.exec(in: container.id, command, input: input)
  }

  package func listImages() async throws -> [NodeImage] {
    try await runtime.client.whileAnswering { try await runtime.images.list(inUse: try await imagesInUse()) }
  }

  package func loadImages(_ archive: AsyncThrowingStream<[UInt8], any Error>) async throws -> [NodeImage] {
    try await runtime.client.whileAnswering { try await runtime.images.load(archive) }
  }

  package func hasLayer(_ digest: String) async throws -> Bool {
    try await runtime.client.whileAnswering { try await runtime.images.hasLayer(digest) }
  }

  package func exportImage(_ reference: String) async throws -> AsyncThrowingStream<[UInt8], any Error> {
    try await runtime.client.whileAnswering { try await runtime.images.export(reference) }
  }

  package func pullImage(_ reference: String, login: RegistryLogin?) async throws -> AsyncThrowingStream<
    PullProgress, any Error
  > {
    let (stream, continuation) = AsyncThrowingStream<PullProgress, any Error>.makeStream(
      bufferingPolicy: .bufferingNewest(64))
    let pull = Task {
      do {
        let image = try await runtime.client.whileAnswering {
          try await runtime.images.pull(reference, login: login) { continuation.yield($0) }
        }
        let listed = try await listImages().first { $0.reference == image.reference }
        continuation.yield(PullProgress(message: "pulled \(image.reference)", image: listed))
        continuation.finish()
      } catch {
        continuation.finish(throwing: error)
      }
    }
    continuation.onTermination = { _ in pull.cancel() }
    return stream
  }

  package func hasPlatform(of reference: String, login: RegistryLogin?) async throws -> Bool {
    try await runtime.client.whileAnswering { try await runtime.images.hasPlatform(of: reference, login: login) }
  }

  package func pruneImages(only references: [String]) async throws -> (references: [String], freedBytes: Int64) {
    try await runtime.client.whileAnswering {
      try await runtime.images.prune(only: references) { try await imagesInUse() }
    }
  }

  package func pruneDownloads() async throws -> Int64 {
    try await runtime.client.whileAnswering { try await runtime.images.pruneDownloads() }
  }

  package func listPeers() async throws -> [MeshPeerStatus] { try await cluster?.peers() ?? [] }

  package func probePorts(_ probes: [PortProbe]) async -> [PortProbe] { await prober?.unreached(of: probes) ?? probes }

  package func probeAddress(_ ip: IPv4Address) async throws -> AddressProbe {
    try await address?.probe(ip) ?? AddressProbe()
  }

  package func usage() async -> [ResourceUsage] {
    var machine = UsageReader(namespace: runtime.client.namespace).machine()
    machine.at = now()
    return await [machine] + agent.runningTasks.compactMap(usage(of:))
  }

  package func usageHistory(_ query: UsageQuery) async throws -> [UsageSeries] {
    try await recorder?.history(query) ?? []
  }

  /// Returns the task's resource usage, or nil if it is not running.
  package func usage(ofTask id: TaskID) async -> ResourceUsage? {
    await agent.runningTasks.first { $0.id == id }.flatMap(usage(of:))
  }

  private func usage(of task: ClusterTask) -> ResourceUsage? {
    let pid = task.spec.network == .bridge ? Int(task.status.pid) : nil
    var usage = UsageReader(namespace: runtime.client.namespace).container(task.status.containerID, networkOf: pid)
    usage?.at = now()
    usage?.owner = ResourceUsage.Owner(
      task: task.id, container: task.status.containerID, service: task.serviceName,
      stack: task.spec.container.labels[ServiceSpec.stackLabel] ?? "", slot: task.slot)
    return usage
  }

  package func measureDisks(_ query: DiskQuery) async -> DiskReport { await measureDisks(query, ownDisksOnly: false) }

  /// - Parameter ownDisksOnly: whether to leave out the disks that only services write to.
  package func measureDisks(_ query: DiskQuery, ownDisksOnly: Bool) async -> DiskReport {
    await DiskSurvey(
      runtime: runtime, volumes: volumes.directories, tasks: await agent.tasks, running: await agent.runningTasks,
      ownDisksOnly: ownDisksOnly
    ) {
      try await imagesInUse()
    }.report(query)
  }

  /// The directories that the node writes to, whose disks must have space.
  package func directories() async -> [String] { await runtime.directories().all }

  /// The disks that the node and its services write to, and the services' paths whose file system does not answer.
  package func disks() async -> (disks: [WatchedDisk], silent: [String: Set<String>]) {
    let found = await WatchedDisk.find(own: directories(), paths: agent.tasks.writersByPath(in: volumes.directories))
    let fenced = await replication?.fencedPaths ?? []
    return (found.disks.map { $0.noting(fencedPaths: fenced) }, found.silent)
  }

  /// The directory of the node's volumes, and the services that write to them. It reads no disk.
  package func volumeWriters() async -> (directory: String, writers: Set<String>) {
    let writers = await agent.latestTasks.filter { task in
      !task.status.state.isTerminal
        && task.volumes.contains { $0.options.isEmpty && task.spec.container.mount(at: $0.target)?.readOnly != true }
    }
    return (volumes.directories.root, Set(writers.map(\.serviceName)))
  }

  /// Reserves disk space for the journal and containerd, so that tasks can still be stopped and removed on a full disk.
  package func renewReserve() async throws {
    await runtime.renewReserve()
    try await agent.journal.renewReserve()
  }

  package func listVolumes(_ data: String?, withSizes: Bool) async -> [VolumeCopy] {
    await volumes.directories.list(data, withSizes: withSizes)
  }

  package func exportVolume(
    _ data: String, exclusive: Bool, to write: ArchiveWriter
  ) async throws -> ExportConsistency {
    if exclusive {
      try await agent.awaitRelease(of: data, exceptByStoppedTasks: true)
      try await volumes.directories.export(data, mayChange: false, to: write)
    } else {
      try await copies.export(data, to: write)
    }
    return .consistent
  }

  package func importVolume(_ request: VolumeImport, from archive: @escaping ArchiveSource) async throws -> [String] {
    try await volumes.directories.import(request, from: archive)
  }

  package func trashVolume(_ volume: VolumeCopy) async throws {
    try await agent.awaitRelease(of: volume.dataID)
    try await volumes.directories.trash.add(volume)
  }

  package func restoreVolume(_ data: String) async throws { try await volumes.directories.trash.restore(data) }

  package func fetchSnapshot(_ fetch: SnapshotFetch, report: @escaping FetchReport) async throws -> [String] {
    try await restorer.fetch(fetch, report: report)
  }

  package func switchPath(_ id: String, _ step: PathSwitchStep) async throws -> String {
    try await restorer.switchPath(id, step, now: now())
  }

  package func listTrash(withSizes: Bool) async -> [VolumeCopy] {
    await volumes.directories.trash.list(withSizes: withSizes)
  }

  package func surveyData(paths: [String], dockerVolumes: [String]?) async -> NodeData {
    var data = await self.paths.survey(paths)
    data.copies += await listVolumes(nil, withSizes: false)
    data.copies += await listTrash(withSizes: false)
    data.tasks = await agent.heldTasks
    if let dockerVolumes {
      data.docker = await DockerSurvey.report(
        on: dockerVolumes, paths: self.paths, dataDirectory: runtime.configuration.dataDirectory)
    }
    return data
  }

  package func probeMounts(_ query: MountQuery) async -> [String: NodeMount] { await paths.mounts.answer(query) }

  package func checksum(ofVolume data: String) async throws -> String { try await volumes.directories.checksum(data) }

  package func deleteVolume(_ data: String) async throws {
    try await agent.awaitRelease(of: data)
    try await volumes.delete(data)
  }

  package func syncFiles(_ sync: FileSync, contents: @escaping ArchiveSource) async throws -> FileSyncReport {
    if sync.isExclusive { try await agent.awaitRelease(of: sync.dataID) }
    return try await volumes.directories.syncFiles(sync, contents: contents)
  }

  package func syncBase(of data: String) async throws -> FileTree? { try volumes.directories.syncBase(of: data) }

  package func setSyncBase(_ base: FileTree, of data: String) async throws {
    try await volumes.directories.setSyncBase(base, of: data)
  }

  /// Returns the images of all containers and tasks on this node. A task without a container may soon need its image.
  private func imagesInUse() async throws -> Set<String> {
    try await runtime.imagesInUse().union(await agent.images)
  }
}

// MARK: Spare images

extension WorkerOperations {
  package func pullSpare(_ reference: String, login: RegistryLogin?) async throws -> Bool {
    try await runtime.client.whileAnswering { try await runtime.images.pullSpare(reference, login: login) }
  }

  package func loadSpare(_ archive: AsyncThrowingStream<[UInt8], any Error>, isPulled: Bool) async throws {
    try await runtime.client.whileAnswering { try await runtime.images.loadSpare(archive, isPulled: isPulled) }
  }

  package func exportPulledImage(_ reference: String) async throws -> AsyncThrowingStream<[UInt8], any Error> {
    try await runtime.client.whileAnswering { try await runtime.images.exportPulled(reference) }
  }
}

// MARK: Updates

extension WorkerOperations {
  package func lookUpTag(_ query: TagQuery, login: RegistryLogin?) async throws -> TagAnswer {
    try await runtime.client.whileAnswering { try await runtime.images.lookUp(query, login: login) }
  }

  package func moveTag(to reference: String) async throws {
    try await runtime.client.whileAnswering { try await runtime.images.moveTag(to: reference) }
  }

  package func cloneData(_ clones: [DataClone], maxFreeze: Duration, yielding: [String]) async throws {
    try await copies.clone(clones, maxFreeze: maxFreeze, yielding: yielding)
  }

  package func listeningPorts(of task: TaskID) async throws -> Set<UInt16> {
    let container = try await agent.container(of: task).id
    return try await onOwnThread { runtime.containerStore.listeningPorts(of: container) }
  }

  package func guardReserve(from stack: String) async throws {
    try await ReserveWatch(directories: await directories()).waitUntilReached()
    for container in await agent.containers(ofDrill: stack) { runtime.containerStore.suspend(container) }
  }
}

extension Agent {
  fileprivate func containers(ofDrill stack: String) -> [String] {
    let tasks = supervisors.values.filter { $0.firstTask.spec.container.labels[Drill.label] == stack }
    return tasks.compactMap { try? container(of: $0.id).id }
  }
}
