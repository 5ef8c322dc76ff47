package import ClusterModel

/// What the agent needs of a container engine: implemented by `ContainerdRuntime`, and by a fake one in tests.
///
/// A container belongs to one attempt of one task. Every call may be repeated, and may be interrupted at any point by a
/// crash: `remove` and `sweep` find whatever was left.
package protocol ContainerRuntime: Sendable {
  /// `containerd 1.6.20`. Throws when it does not answer within `limit`.
  func version(within limit: Duration) async throws -> String
  /// Whether an error means that the engine could not be reached, so that no container is to blame for it.
  func isAbsence(_ error: any Error) -> Bool
  /// Whether it failed because the container cannot run on this node, however often it is tried; another node may.
  func isUnsuitable(_ error: any Error) -> Bool
  /// Fetches the image if it is not on the node. Callers that want the same one share its download.
  func image(
    for container: TaskContainer, login: RegistryLogin?, progress: @escaping @Sendable (String) -> Void
  ) async throws -> ContainerImage
  /// Fetches an image that no container needs yet.
  func fetch(_ request: ImageRequest, login: RegistryLogin?) async throws
  /// Makes the container; its process waits.
  /// - Parameter inputs: valid until this returns.
  func create(_ container: TaskContainer, with inputs: ContainerInputs) async throws -> CreatedContainer
  /// Lets the process run, and returns its pid.
  func start(_ container: TaskContainer) async throws -> Int
  /// Asks a running container how it is.
  /// - Throws: when it could not be asked, which says nothing about it.
  func probe(_ container: TaskContainer, _ check: HealthCheck, for role: Checkup.Role) async throws -> ProbeOutcome
  /// Runs a hook to its end.
  /// - Throws: when the engine is away.
  func run(_ hook: LifecycleHook, in container: TaskContainer) async throws -> ProbeOutcome
  /// Returns when the process has ended, also across restarts of the engine.
  /// - Throws: `WarrenError(.notFound)` when the container is gone and its exit code with it.
  func exit(of container: TaskContainer) async throws -> ExitStatus
  /// Sends the stop signal, waits for the grace, then kills. Returns how it ended, if it ran.
  func stop(_ container: TaskContainer) async throws -> ExitStatus?
  /// Removes container and snapshot; fine when part or all of it is gone.
  func remove(_ containerID: String) async throws
  /// Removes the files that the containers of a task have written.
  func removeFiles(of task: TaskID) async throws
  /// Removes what is kept for a task across its attempts: its logs.
  func forget(_ task: TaskID) async throws
  /// The end of the task's log, for people: at most `ExitStatus.mostLastLines`, each at most
  /// `ExitStatus.longestLastLine` bytes.
  func lastLines(of task: TaskID) async -> [String]
  /// Everything of this node that exists in the engine.
  func containers() async throws -> [RuntimeContainer]
  /// Removes everything of this node that nobody wants. What cannot be removed now is met again by the next call.
  ///
  /// - Parameter wanted: asked after everything there is was listed, so that what is made meanwhile is not taken for a
  ///   leftover.
  func sweep(_ wanted: @Sendable () async -> WantedContainers) async throws

  /// Removes unused images while their disk is nearly full. Cheap otherwise.
  /// - Parameter needed: the images of the node's tasks, and those that their rollbacks need.
  /// - Returns: a description of the disk pressure that remains; empty when there is none.
  func collectImages(keeping needed: @Sendable () async -> Set<String>) async throws -> String

  /// One element each time the engine is back after it was away.
  func reconnections() -> AsyncStream<Void>
}

/// What is known of a container once it is made.
package struct CreatedContainer: Sendable, Hashable {
  /// Empty with the node's network, or none.
  package var address: String
  /// What its image asks for.
  package var imageCheck: HealthCheck?
  /// Empty for an image from an archive.
  package var imageDigest: String
  package var hasVolumes = false
  /// The paths that have one.
  package var anonymousVolumes: [String] = []
  package var exposedPorts: [String] = []

  package init(address: String, imageCheck: HealthCheck? = nil, imageDigest: String = "") {
    self.imageDigest = imageDigest
    self.address = address
    self.imageCheck = imageCheck
  }
}

extension TaskStatus {
  /// What holds for all attempts.
  mutating func take(_ created: CreatedContainer) {
    (imageCheck, imageDigest) = (created.imageCheck, created.imageDigest)
    (hasMountedVolumes, anonymousVolumes, exposedPorts) = (
      created.hasVolumes, created.anonymousVolumes, created.exposedPorts
    )
  }
}

/// One attempt of a task, which is one container.
package struct TaskContainer: Sendable, Hashable {
  package var task: ClusterTask
  package var attempt: Int

  package var id: String { "\(task.id)-\(attempt)" }

  static func task(ofContainer id: String) -> TaskID? { id.lastIndex(of: "-").map { TaskID(String(id[..<$0])) } }
}

/// What a sweep leaves alone.
package struct WantedContainers: Sendable, Hashable {
  package var containers: Set<String>
  /// Whose logs are kept.
  package var tasks: Set<TaskID>
}

/// A container as the engine knows it.
package struct RuntimeContainer: Sendable, Hashable {
  package enum State: Sendable, Hashable {
    /// Made, or half made, but never started.
    case created
    case running(pid: Int, address: String)
    case exited(ExitStatus)
    /// It may have run; how it ended is not known (the machine went down).
    case lost
  }

  package var id: String
  package var state: State
  /// What it was made for, as it was when it was made; nil when the container does not tell.
  package var origin: TaskContainer?

  package init(id: String, state: State, origin: TaskContainer? = nil) {
    self.id = id
    self.state = state
    self.origin = origin
  }
}
