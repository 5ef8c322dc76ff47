package import ClusterModel
package import Worker

/// A worker's access to a `FakeEngine`, which works until that worker is killed.
package struct FakeRuntime: ContainerRuntime {
  let engine: FakeEngine
  let life: Int

  package func version(within limit: Duration) async throws -> String { try await engine.version(life) }

  package func isAbsence(_ error: any Error) -> Bool { (error as? WarrenError)?.code == .unavailable }
  package func isUnsuitable(_ error: any Error) -> Bool { false }

  /// The reconcilers that an agent needs with this runtime, placed after `first`.
  package func reconcilers(after first: [any NodeReconciler] = []) -> ReconcilerList {
    ReconcilerList(first + [ImageReconciler(runtime: self), FakeNetwork(engine: engine, life: life)])
  }

  package func image(
    for container: TaskContainer, login: RegistryLogin?, progress: @escaping @Sendable (String) -> Void
  ) async throws -> ContainerImage {
    let image = container.task.spec.container.image
    progress("pulling \(image)")
    try await engine.fetchImage(image, life)
    return .fake()
  }

  package func fetch(_ request: ImageRequest, for service: ServiceID, login: RegistryLogin?) async throws {
    try await engine.fetchImage(request.reference, life)
  }

  package func loadedDigest(of image: String) -> String? { nil }

  package func create(_ container: TaskContainer, with inputs: ContainerInputs) async throws -> CreatedContainer {
    try await engine.record(inputs, of: container.id)
    try await engine.create(container.id, life)
    return CreatedContainer(address: "", imageCheck: await engine.imageChecks[container.task.spec.container.image])
  }

  package func start(_ container: TaskContainer) async throws -> Int { try await engine.start(container, life) }
  package func probe(_ container: TaskContainer, _ check: HealthCheck, for role: Checkup.Role) async throws
    -> ProbeOutcome
  {
    try await engine.probe(container, check, life)
  }
  package func run(_ hook: LifecycleHook, in container: TaskContainer) async throws -> ProbeOutcome {
    try await engine.probe(container, HealthCheck(.exec(hook.command)), life)
  }
  package func exit(of container: TaskContainer) async throws -> ExitStatus {
    try await engine.exit(of: container.id, life)
  }
  package func stop(_ container: TaskContainer) async throws -> ExitStatus? { try await engine.stop(container, life) }
  package func remove(_ containerID: String) async throws { try await engine.remove(containerID, life) }
  package func isDiskFull() async -> Bool { false }
  package func removeFiles(of task: TaskID) async throws {}
  package func forget(_ task: TaskID) async throws { try await engine.forget(task, life) }
  package func lastLines(of task: TaskID) async -> [String] { engine.lastLines }
  package func containers() async throws -> [RuntimeContainer] { try await engine.list(life) }

  package func sweep(_ wanted: @Sendable () async -> WantedContainers) async throws {
    try await engine.sweep(wanted, life)
  }

  package func collectImages(keeping needed: @Sendable () async -> Set<String>) -> String { "" }

  package func reconnections() -> AsyncStream<Void> { engine.reconnections.stream() }
}
