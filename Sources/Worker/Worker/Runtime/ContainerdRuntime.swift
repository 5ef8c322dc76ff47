package import ClusterModel
package import Containerd
package import HostNetwork
import LogFiles
package import Logging
import NIOConcurrencyHelpers
import OCI
import SwiftProtobuf
import WarrenAPI

/// Runs containers on containerd.
package struct ContainerdRuntime: ContainerRuntime {
  package struct Configuration: Sendable {
    package var cluster: ClusterID
    package var node: NodeID
    /// The directory under which each task's log files are kept.
    package var dataDirectory: String
    /// The node's description, for expanding placeholders in the environment.
    package var machine = NodeDescription(hostname: "")
    /// Loads an image from another node. See `ImageStore.ensure`.
    package var shareImage: @Sendable (MissingImage) async throws -> Bool = { _ in false }
    /// The log driver for tasks that do not name one.
    package var logDriver = ContainerOptions.LogDriver.local
    package var warnings = TaskWarnings()

    package init(cluster: ClusterID, node: NodeID, dataDirectory: String) {
      self.cluster = cluster
      self.node = node
      self.dataDirectory = dataDirectory
    }
  }

  let configuration: Configuration
  let client: ContainerdClient
  let containerStore: Containers
  let images: ImageStore
  /// Used only to look up existing containers' addresses and to run probes. The runtime never changes the network.
  let network: NodeNetwork
  let logs: DirectoryEntries
  let attachments = Attachments()
  /// Each service's last image that was fetched ahead of an update, until the task that it is for asks for it.
  let prefetched = NIOLockedValueBox<[ServiceID: (revision: UInt64, image: PreparedImage)]>([:])
  /// The directories that images are known to lack, as `DIGEST PATH`. Looking for one costs a snapshot, and is repeated
  /// at each start while its volume is empty.
  let missingDirectories = NIOLockedValueBox<Set<String>>([])
  /// The ids of the standby servers' containers that this daemon has started.
  let standbys = NIOLockedValueBox<Set<String>>([])
  /// Limits how many health check commands start at once. Each start runs runc, and hundreds of them would starve
  /// containerd.
  let checkStarts = Gate(limit: 4)
  let logger: Logger

  package init(
    configuration: Configuration, client: ContainerdClient, containers: Containers, images: ImageStore,
    network: NodeNetwork, logger: Logger
  ) {
    self.configuration = configuration
    self.client = client
    containerStore = containers
    self.images = images
    self.network = network
    self.logger = logger
    logs = DirectoryEntries(root: "\(configuration.dataDirectory)/logs")
  }

  package func version(within limit: Duration) async throws -> String {
    do { return "containerd \(try await client.version(timeout: limit))" } catch  where isAbsence(error) {
      throw WarrenError(
        .unavailable, "containerd at \(client.socketPath) does not answer; see: warren doctor",
        cause: (error as? WarrenError)?.cause)
    }
  }

  package func isAbsence(_ error: any Error) -> Bool { (error as? WarrenError)?.cause is ContainerdUnreachable }
  package func isUnsuitable(_ error: any Error) -> Bool { (error as? WarrenError)?.cause is PlatformMismatch }

  package func logDirectory(_ task: TaskID) -> String { logs.path(task.rawValue) }

  package func create(_ container: TaskContainer, with inputs: ContainerInputs) async throws -> CreatedContainer {
    let image = try inputs.image.prepared("image").prepared
    var created = CreatedContainer(address: "", imageCheck: image.healthCheck, imageDigest: image.digest)
    created.isImageLoaded = !image.isPulled
    created.hasVolumes = !inputs.volumes.isEmpty || !container.task.paths.isEmpty
    created.anonymousVolumes = inputs.volumes.filter(\.isAnonymous).map(\.target)
    created.exposedPorts = Array(
      image.config.exposedPorts.filter { ExposedPort($0) != nil }.prefix(ExposedPort.mostOfImage))
    created.warnings = warnings(about: container.task)
    let recipe = try recipe(container, image, inputs, created)
    if let run = container.task.run, run.isAttached {
      let isLogged = !run.isRemovedAfterwards && recipe.spec.options.logDriver != .discard
      let process = try await AttachedProcess(recipe, isLogged: isLogged, in: containerStore)
      attachments.add(process, as: container.id)
    } else {
      try await containerStore.create(recipe)
    }
    return created
  }

  package func start(_ container: TaskContainer) async throws -> Int {
    try await attachments.waitForClient(of: container.id)
    return try await containerStore.start(container.id)
  }

  package func stop(_ container: TaskContainer) async throws -> ExitStatus? {
    let control = container.task.control
    let isRequested = control.generation != container.task.status.controlGeneration
    let signal: Signal? = control.kills ? .kill : isRequested ? try? Signal(control.signal) : nil
    return try await containerStore.stop(container.id, signal: signal, grace: container.task.spec.container.stopGrace)
  }

  /// Returns a recipe without the reconcilers' inputs. It has enough to name and label the container's snapshot.
  func baseRecipe(_ container: TaskContainer, _ image: PreparedImage) -> ContainerRecipe {
    let task = container.task
    var recipe = ContainerRecipe(
      id: container.id, image: image, spec: task.spec.container, hostname: task.hostname(on: configuration.node),
      network: .host, logDirectory: logDirectory(task.id))
    recipe.labels = [
      Label.cluster: configuration.cluster.rawValue, Label.node: configuration.node.rawValue,
      Label.service: task.serviceName,
      Label.task: task.id.rawValue, Label.slot: String(task.slot), Label.attempt: String(container.attempt),
    ]
    return recipe
  }

  private func recipe(
    _ container: TaskContainer, _ image: PreparedImage, _ inputs: ContainerInputs, _ created: CreatedContainer
  ) throws
    -> ContainerRecipe
  {
    let task = container.task
    let network = try inputs.network.prepared("network")
    var recipe = baseRecipe(container, image)
    recipe.spec.env = recipe.spec.env.map(
      TaskTemplate(task, on: ClusterNode(id: configuration.node, roles: [], description: configuration.machine)).expand)
    // Drop the volume mounts, because the inputs already contain them as bind mounts.
    recipe.spec.mounts = recipe.spec.mounts.filter { $0.kind != .volume } + inputs.mounts
    for path in inputs.livePaths { recipe.spec.mounts = path.replacingCopy(in: recipe.spec.mounts) }
    for (index, mount) in recipe.spec.mounts.enumerated() where mount.kind == .bind {
      recipe.spec.mounts[index].source = inputs.pinnedSources[mount.source] ?? mount.source
    }
    recipe.spec.env += inputs.env
    recipe.filesOfUser = inputs.filesOfUser
    recipe.logForwarding = logForwarding(of: task, recipe)
    recipe.keptFiles = Self.keptFiles(of: task.filesID)
    recipe.limits = task.spec.limits
    recipe.reservations = task.spec.reservations
    recipe.pidsLimit = task.spec.pidsLimit
    recipe.network = network.namespace.map { .namespace(path: $0) } ?? .host
    recipe.hostsFile = network.hostsFile
    recipe.hostnameFile = network.hostnameFile
    recipe.markerFile = network.markerFile
    recipe.resolvConfFile = network.resolvConfFile
    var memo = task
    memo.status.take(created)
    memo.removeCredentials()
    recipe.memo = try memo.wire.serializedBytes()
    return recipe
  }

  package func exit(of container: TaskContainer) async throws -> ExitStatus {
    let keeper = Task { [id = container.id, task = container.task.id] in
      try await containerStore.keepLogDriver(of: id) { configuration.warnings.add($0, to: task) }
    }
    defer { keeper.cancel() }
    let exit = try await containerStore.wait(container.id)
    await attachments.waitForDelivery(of: container.id)
    return exit
  }

  package func remove(_ containerID: String) async throws {
    try await containerStore.delete(containerID)
    attachments.remove(containerID)
  }

  package func lastLines(of task: TaskID) async -> [String] { await lastLines(in: logDirectory(task)) }

  func lastLines(in directory: String) async -> [String] {
    var lines: [String] = []
    do {
      for try await line in LogReader(directory: directory).lines(LogQuery(tail: ExitStatus.mostLastLines)) {
        lines.append(
          ProbeOutcome.line(String(decoding: line.bytes, as: UTF8.self)).clipped(toBytes: ExitStatus.longestLastLine))
      }
    } catch {
      logger.debug("log.unreadable", metadata: ["directory": "\(directory)", "error": "\(error)"])
    }
    return lines
  }

  static func keptFiles(of task: TaskID) -> String { "\(task)-files" }

  package func removeFiles(of task: TaskID) async throws {
    try await containerStore.deleteKeptFiles(Self.keptFiles(of: task))
    // On a full disk, free the space now, so that the user's next command finds room.
    if await isDiskFull() { try? await images.collectGarbage() }
  }

  package func forget(_ task: TaskID) async throws { try logs.remove(task.rawValue) }

  enum Label {
    static let cluster = "warren.cluster"
    static let node = "warren.node"
    static let service = "warren.service"
    static let task = "warren.task"
    static let slot = "warren.slot"
    static let attempt = "warren.attempt"
  }
}
