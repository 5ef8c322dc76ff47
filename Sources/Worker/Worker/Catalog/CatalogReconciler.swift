package import ClusterModel
import Containerd
package import DockerAPI
import LogFiles
package import Logging

/// Serves the Docker API from the journaled catalog while a task of this node uses it.
///
/// Tasks that may read logs get a second socket, which shows only this node's containers.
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

  /// Sets the source of resource usage. The initializer cannot take the source, because the source needs the agent, and
  /// the agent needs this reconciler.
  package func measure(with usage: @escaping ContainerMonitor.Usage) { measured = usage }

  package func take(_ state: Assignment) async {
    _ = catalog.apply(state.catalog, isComplete: state.isComplete)
    containers.apply(state)
    // Adopt the socket only after the catalog is loaded, because requests may be waiting in its backlog.
    if !exchange(&hasLookedForSockets, with: true) { await discovery.adopt(with: server(readsLogs: false)) }
    if state.isComplete, catalog.records.isEmpty { await leave() }
  }

  /// Waits until it is cancelled, and then stops serving both sockets.
  package func run() async {
    // Only waits for the cancellation; the duration does not matter.
    while (try? await Task.sleep(for: .seconds(3600))) != nil {}
    for endpoint in [discovery, monitoring] { await endpoint.stop() }
  }

  package func restore(_ running: [AdoptedContainer]) async throws -> Set<String> {
    for container in running.map(\.container) { containers.started(container, at: container.task.status.since) }
    // Serve only after the containers are recorded, so that a log shipper does not see them as ended.
    if await !monitoring.isServing { await monitoring.adopt(with: server(readsLogs: true)) }
    var broken: Set<String> = []
    for container in running.map(\.container) where container.task.spec.usesDockerAPI {
      // The process that held the socket open has ended. Only a new container can mount the replacement socket.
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
    // Record the container before it exists, so that an event stream cannot miss one that exits at once.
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
    server.onRefusal = { [warnings] request, pid in
      for task in Containers.cgroupNames(ofProcess: pid).compactMap(TaskContainer.task(ofContainer:)) {
        warnings.add("the read-only Docker API refused \(request)", to: task)
      }
    }
    guard readsLogs else { return server }
    server.monitor = ContainerMonitor(
      logs: { task, query in
        LogReader(directory: self.logDirectory(task)).lines(query) { await !self.containers.isRunning(task) }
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
