package import ClusterModel
import Containerd
package import DockerAPI
package import Logging

/// Serves the Docker API from the journaled catalog while a task of this node uses it.
package actor CatalogReconciler: NodeReconciler {
  private let socket: KeptSocket
  private let routes: DockerRoutes
  private let warnings: TaskWarnings
  private let now: @Sendable () -> Timestamp
  private let logger: Logger
  private var catalog = Catalog()
  private var hasLookedForSocket = false
  private var opening: Task<Void, any Error>?
  private var serving: Task<Void, Never>?

  package init(
    socket: KeptSocket, routes: DockerRoutes, warnings: TaskWarnings = TaskWarnings(),
    now: @escaping @Sendable () -> Timestamp, logger: Logger
  ) {
    self.socket = socket
    self.routes = routes
    self.warnings = warnings
    self.now = now
    self.logger = logger
  }

  package func take(_ state: Assignment) async {
    _ = catalog.apply(state.catalog, isComplete: state.isComplete)
    // After the catalog: requests may be waiting in the socket's backlog.
    if !exchange(&hasLookedForSocket, with: true), let descriptor = socket.adopt() { serve(descriptor) }
    if state.isComplete, catalog.records.isEmpty { closeSocket() }
  }

  /// Stops serving when it is cancelled. The socket stays for the next daemon.
  package func run() async {
    // Only waits for the cancellation; the duration does not matter.
    while (try? await Task.sleep(for: .seconds(3600))) != nil {}
    serving?.cancel()
  }

  package func restore(_ running: [AdoptedContainer]) async throws -> Set<String> {
    guard serving == nil else { return [] }
    // The process that held their socket has ended, and only a new container can have the next one.
    let users = running.map(\.container).filter { $0.task.spec.usesDockerAPI && $0.task.status.state != .stopping }
    for container in users { logger.warning("docker-api.socket-lost", metadata: ["container": "\(container.id)"]) }
    return Set(users.map(\.id))
  }

  package nonisolated func prepare(
    _ request: ContainerRequest, create: CreateContainer
  ) async throws -> CreatedContainer {
    var inputs = request.inputs
    for target in request.container.task.spec.container.options.dockerAPIPaths {
      inputs.mounts.append(Mount(kind: .bind, source: try await socketPath(), target: target, readOnly: true))
    }
    return try await create(inputs)
  }

  package func leave() async { closeSocket() }

  /// The socket to mount into a container.
  private func socketPath() async throws -> String {
    if serving == nil {
      let task = opening ?? Task { serve(try await socket.create()) }
      opening = task
      defer { opening = nil }
      try await task.value
    }
    return socket.path
  }

  private func closeSocket() {
    guard let task = serving.take() else { return }
    task.cancel()
    socket.remove()
  }

  private func serve(_ descriptor: CInt) {
    var server = DockerServer(routes, logger: logger, now: now) { await self.current }
    server.onRefusal = { [warnings] request, pid in
      for task in Containers.cgroupNames(ofProcess: pid).compactMap(TaskContainer.task(ofContainer:)) {
        warnings.add("the read-only Docker API refused \(request)", to: task)
      }
    }
    serving = Task { [server, logger] in
      do { try await server.run(on: descriptor) } catch { logger.error("docker-api.failed", metadata: ["error": "\(error)"]) }
    }
  }

  /// A catalog that a manager has sent has a node at least.
  private var current: Catalog? { catalog.records.isEmpty ? nil : catalog }
}
