package import ClusterModel
import Containerd
package import DockerAPI
import LogFiles
package import Logging

/// Serves the read-only Docker API while a task on this node uses it. The answers come from the journaled `Catalog`.
///
/// Tasks that are allowed to read logs use a second socket, which shows only this node's containers.
package actor CatalogReconciler: NodeReconciler {
  private let discovery: DockerEndpoint
  private let monitoring: DockerEndpoint
  private let routes: DockerRoutes
  private let warnings: TaskWarnings
  private let logDirectory: @Sendable (TaskID) -> String
  private let now: @Sendable () -> Timestamp
  private let logger: Logger
  private var measured: ContainerMonitor.Usage = { _ in nil }
  private var catalog = Catalog()
  private var containers = LocalContainers()
  private var hasLookedForSockets = false

  package init(
    socket: KeptSocket, routes: DockerRoutes, warnings: TaskWarnings = TaskWarnings(),
    logDirectory: @escaping @Sendable (TaskID) -> String, now: @escaping @Sendable () -> Timestamp, logger: Logger
  ) {
    discovery = DockerEndpoint(socket, logger: logger)
    monitoring = DockerEndpoint(KeptSocket(directory: "\(socket.directory)-logs"), logger: logger)
    self.routes = routes
    self.warnings = warnings
    self.logDirectory = logDirectory
    self.now = now
    self.logger = logger
  }

  /// Sets the function that measures resource usage. This cannot be an argument of the initializer: the function needs
  /// the agent, and the agent is created with this reconciler.
  package func measure(with usage: @escaping ContainerMonitor.Usage) { measured = usage }

  package func take(_ state: Assignment) async {
    _ = catalog.apply(state.catalog, isComplete: state.isComplete)
    containers.apply(state)
    // Load the catalog before taking over the previous daemon's socket, because requests may be queued there.
    if !exchange(&hasLookedForSockets, with: true) { await discovery.adopt(with: server(readsLogs: false)) }
    if state.isComplete, catalog.records.isEmpty { await leave() }
  }

  /// Waits until it is cancelled, and then stops serving both sockets.
  package func run() async {
    while (try? await Task.sleep(for: .seconds(3600))) != nil {}
    for endpoint in [discovery, monitoring] { await endpoint.stop() }
  }

  package func restore(_ running: [AdoptedContainer]) async throws -> Set<String> {
    for container in running.map(\.container) { containers.started(container, at: container.task.status.since) }
    // Serve only after the containers are recorded, so that a log shipper does not see them as ended.
    if await !monitoring.isServing { await monitoring.adopt(with: server(readsLogs: true)) }
    var broken: Set<String> = []
    for container in running.map(\.container) where container.task.spec.usesDockerAPI {
      // An unserved socket means that the process holding it open died. Only a new container can mount a new socket.
      guard container.task.status.state != .stopping, await !endpoint(of: container.task).isServing else { continue }
      logger.warning("docker-api.socket-lost", metadata: ["container": "\(container.id)"])
      broken.insert(container.id)
    }
    return broken
  }

  package nonisolated func prepare(
    _ request: ContainerRequest, create: CreateContainer
  ) async throws -> CreatedContainer {
    var inputs = request.inputs
    let task = request.container.task
    for target in task.spec.container.options.dockerAPIPaths {
      let path = try await endpoint(of: task).open(with: server(readsLogs: task.spec.container.options.readsDockerLogs))
      inputs.mounts.append(Mount(kind: .bind, source: path, target: target, readOnly: true))
    }
    // Record the container before creating it, so that Docker API events include a container that exits at once.
    await started(request.container)
    return try await create(inputs)
  }

  package func transition(_ container: TaskContainer, to stage: ContainerStage) async {
    if stage == .removing { containers.ended(container.id, with: container.task.status.lastExit) }
  }

  package func release(_ containerID: String) async { containers.ended(containerID) }

  package func leave() async {
    for endpoint in [discovery, monitoring] { await endpoint.close() }
  }

  private func started(_ container: TaskContainer) { containers.started(container, at: now()) }

  private nonisolated func endpoint(of task: ClusterTask) -> DockerEndpoint {
    task.spec.container.options.readsDockerLogs ? monitoring : discovery
  }

  private nonisolated func server(readsLogs: Bool) -> DockerServer {
    var server = DockerServer(routes, logger: logger, now: now) { await self.current(isLocal: readsLogs) }
    server.onRefusal = { [warnings] request, isWrite, pid in
      for task in Containers.cgroupNames(ofProcess: pid).compactMap(TaskContainer.task(ofContainer:)) {
        if isWrite { warnings.add(TaskStatus.refusedWriteWarning, to: task) }
        warnings.add("the read-only Docker API refused \(request)", to: task)
      }
    }
    guard readsLogs else { return server }
    server.monitor = ContainerMonitor(
      logs: { task, query in
        LogReader(directory: self.logDirectory(task)).batches(query) { await !self.containers.isRunning(task) }
      }, usage: { await self.usage(of: $0) })
    return server
  }

  private func usage(of task: TaskID) async -> ResourceUsage? {
    // A container that is still being created has no usage figures yet.
    await measured(task) ?? (containers.isRunning(task) ? ResourceUsage() : nil)
  }

  private func current(isLocal: Bool) -> Catalog? {
    // An empty catalog means that none has arrived yet: a manager's catalog has at least one node.
    if catalog.records.isEmpty { return nil }
    return isLocal ? containers.catalog(in: catalog) : catalog
  }
}
