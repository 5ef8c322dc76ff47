package import ClusterModel

/// The agent's interface to a container engine. `ContainerdRuntime` implements it, and tests use a fake.
///
/// A container belongs to one attempt of one task. Every call may be repeated, and a crash may interrupt it at any
/// point; `remove` and `sweep` clean up whatever was left.
package protocol ContainerRuntime: Sendable {
  /// Returns the engine's name and version, such as `containerd 1.6.20`. Throws if it does not answer within `limit`.
  func version(within limit: Duration) async throws -> String
  /// Whether the error means that the engine was unreachable, and so is not the container's fault.
  func isAbsence(_ error: any Error) -> Bool
  /// Whether the error means that the container can never run on this node, though it might on another.
  func isUnsuitable(_ error: any Error) -> Bool
  /// Whether a disk that containers need is full. If so, a failed start is not the container's fault.
  func isDiskFull() async -> Bool
  /// Fetches the image if it is not on the node. Callers that want the same image share one download.
  func image(
    for container: TaskContainer, login: RegistryLogin?, progress: @escaping @Sendable (String) -> Void
  ) async throws -> ContainerImage
  /// Fetches an image that no container needs yet.
  func fetch(_ request: ImageRequest, for service: ServiceID, login: RegistryLogin?) async throws
  /// The digest of the image with this name, if that image was loaded from an archive on this node.
  func loadedDigest(of image: String) async throws -> String?
  /// Creates the container without starting its process.
  /// - Parameter inputs: valid until this returns.
  func create(_ container: TaskContainer, with inputs: ContainerInputs) async throws -> CreatedContainer
  /// Starts the container's process, and returns its pid.
  func start(_ container: TaskContainer) async throws -> Int
  /// Runs one health probe against a running container.
  /// - Throws: when the probe could not be run, which says nothing about the container's health.
  func probe(_ container: TaskContainer, _ check: HealthCheck, for role: Checkup.Role) async throws -> ProbeOutcome
  /// Runs a lifecycle hook to completion.
  /// - Throws: when the engine is unreachable.
  func run(_ hook: LifecycleHook, in container: TaskContainer) async throws -> ProbeOutcome
  /// Waits until the container's process exits, even if the engine restarts meanwhile.
  /// - Throws: `WarrenError(.notFound)` when the container is gone and its exit code is lost.
  func exit(of container: TaskContainer) async throws -> ExitStatus
  /// Sends the stop signal, waits for the grace period, and then kills. Returns the exit status, if the process ran.
  func stop(_ container: TaskContainer) async throws -> ExitStatus?
  /// Removes the container and its snapshot. Succeeds if either is already gone.
  func remove(_ containerID: String) async throws
  /// Removes the files that the containers of a task have written.
  /// - Parameter task: the task's `filesID`.
  func removeFiles(of task: TaskID) async throws
  /// Removes the task's logs, which are kept across its attempts.
  func forget(_ task: TaskID) async throws
  /// Returns the last lines of the task's log, for display: at most `ExitStatus.mostLastLines`, each of at most
  /// `ExitStatus.longestLastLine` bytes.
  func lastLines(of task: TaskID) async -> [String]
  /// Lists the engine's containers that belong to this node.
  func containers() async throws -> [RuntimeContainer]
  /// Removes this node's containers and files that are not wanted. The next call retries any removal that fails.
  ///
  /// - Parameter wanted: called after the listing, so that a container created meanwhile is not taken for a leftover.
  func sweep(_ wanted: @Sendable () async -> WantedContainers) async throws

  /// Removes unused images while their disk is nearly full. The call is cheap if the disk has space.
  /// - Parameter needed: the images of the node's tasks, and the images that those tasks would roll back to.
  /// - Returns: a message if the disk is still nearly full; otherwise an empty string.
  func collectImages(keeping needed: @Sendable () async -> Set<String>) async throws -> String

  /// Yields each time the engine is reachable again after an outage.
  func reconnections() -> AsyncStream<Void>
}

/// The facts about a container that are known once it has been created.
package struct CreatedContainer: Sendable, Hashable {
  /// The container's IP address; empty with the host's network or with no network.
  package var address: String
  /// The image's `HEALTHCHECK`.
  package var imageCheck: HealthCheck?
  package var imageDigest: String
  package var isImageLoaded = false
  package var hasVolumes = false
  /// The paths in the container at which anonymous volumes are mounted.
  package var anonymousVolumes: [String] = []
  package var exposedPorts: [String] = []
  /// What the node cannot give this container, from `TaskStatus.containerWarnings`.
  package var warnings: [String] = []

  package init(address: String, imageCheck: HealthCheck? = nil, imageDigest: String = "") {
    self.imageDigest = imageDigest
    self.address = address
    self.imageCheck = imageCheck
  }
}

extension TaskStatus {
  /// Copies from a new container its warnings, and the values that stay the same when the task restarts, such as the
  /// image digest.
  mutating func take(_ created: CreatedContainer) {
    (imageCheck, imageDigest) = (created.imageCheck, created.imageDigest)
    isImageLoaded = created.isImageLoaded
    (hasMountedVolumes, anonymousVolumes, exposedPorts) = (
      created.hasVolumes, created.anonymousVolumes, created.exposedPorts
    )
    warnings = Array(
      (created.warnings + warnings.filter { !Self.containerWarnings.contains($0) }).prefix(Self.mostWarnings))
  }
}

/// One attempt of a task, which is one container.
package struct TaskContainer: Sendable, Hashable {
  package var task: ClusterTask
  package var attempt: Int

  package var id: String { "\(task.id)-\(attempt)" }

  static func task(ofContainer id: String) -> TaskID? { id.lastIndex(of: "-").map { TaskID(String(id[..<$0])) } }
}

/// The containers and tasks that the removal of leftovers (`sweep`) must keep.
package struct WantedContainers: Sendable, Hashable {
  package var containers: Set<String>
  /// The tasks whose logs and files are kept.
  package var tasks: Set<TaskID>
  /// The earlier tasks whose files those tasks have inherited.
  package var inherited: Set<TaskID> = []
}

/// A container as the engine knows it.
package struct RuntimeContainer: Sendable, Hashable {
  package enum State: Sendable, Hashable {
    /// Created, perhaps only in part, but never started.
    case created
    case running(pid: Int, address: String)
    case exited(ExitStatus)
    /// The process may have run, but its exit status is unknown, as after the machine went down.
    case lost
  }

  package var id: String
  package var state: State
  /// The task and attempt that were stored with the container at creation; nil if they are missing or unreadable.
  package var origin: TaskContainer?

  package init(id: String, state: State, origin: TaskContainer? = nil) {
    self.id = id
    self.state = state
    self.origin = origin
  }
}
