package import ClusterModel
package import DockerAPI
import HostNetwork
package import Logging

/// Gives the node's proxy its routes and certificates from the journal, and keeps them current while it runs.
package actor IngressReconciler: NodeReconciler {
  private let directory: ProxyDirectory
  private let routes: DockerRoutes
  private let now: @Sendable () -> Timestamp
  private let logger: Logger
  private let failures = ChangeSignal()
  private var records: [String: IngressRecord] = [:]
  private var catalog: Catalog?
  private var backends: [IPv4Address: [IPv4Address]] = [:]
  private var privateClients = ClientRange.privateHere()
  private var serving: Task<Void, Never>?

  package init(
    directory: String, routes: DockerRoutes,
    now: @escaping @Sendable () -> Timestamp, logger: Logger
  ) {
    self.directory = ProxyDirectory(root: directory)
    self.routes = routes
    self.now = now
    self.logger = logger
  }

  package func take(_ state: Assignment) async {
    // If the journal was lost, `state` is empty and incomplete at startup. Do not let that erase the configuration of a
    // running proxy.
    guard state.isComplete || !state.ingress.isEmpty else { return }
    state.apply(\.ingress, to: &records) { $0 }
    if !refresh() { failures.send() }
  }

  /// Updates the proxy's backends.
  /// - Parameter backends: the addresses of the serving tasks behind each virtual IP.
  package func use(_ backends: [IPv4Address: [IPv4Address]]) {
    self.backends = backends
    if !refresh() { failures.send() }
  }

  /// Retries failed writes of the proxy's configuration. Runs until cancelled.
  package func run() async {
    async let _: Void = followPrefixes()
    for await _ in failures.stream {
      var backoff = ExponentialBackoff(.milliseconds(100)...(.seconds(10)))
      while (try? await Task.sleep(for: backoff.next())) != nil, !refresh() {}
    }
    serving?.cancel()
    await serving?.value
  }

  /// Polls the addresses, because a provider may give a home another IPv6 prefix at any time.
  private func followPrefixes() async {
    while (try? await Task.sleep(for: .seconds(10))) != nil {
      guard directory.exists else { continue }
      let clients = ClientRange.privateHere()
      if exchange(&privateClients, with: clients) != clients, !refresh() { failures.send() }
    }
  }

  /// Returns the running proxies as broken if their `ProxyDirectory` was deleted, since updates could not reach them.
  package func restore(_ running: [AdoptedContainer]) async throws -> Set<String> {
    directory.exists ? [] : Set(running.map(\.container).filter(\.task.isIngressProxy).map(\.id))
  }

  package nonisolated func prepare(
    _ request: ContainerRequest, create: CreateContainer
  ) async throws -> CreatedContainer {
    var inputs = request.inputs
    if request.container.task.isIngressProxy {
      try await publish()
      inputs.mounts.append(
        Mount(kind: .bind, source: directory.mounted, target: IngressProxy.directory, readOnly: true))
    }
    return try await create(inputs)
  }

  package func leave() async {
    serving.take()?.cancel()
    directory.remove()
  }

  /// Rewrites the proxy's configuration, if a proxy has run on the node since it booted.
  /// - Returns: false when the write failed and has to be retried.
  private func refresh() -> Bool {
    do {
      if directory.exists { try publish() }
      return true
    } catch {
      logger.warning("ingress.not-configured", metadata: ["error": "\(error)"])
      return false
    }
  }

  private func publish() throws {
    if !directory.exists { serving.take()?.cancel() }
    let configuration = TraefikConfiguration(records.values, backends: backends, privateClients: privateClients)
    catalog = configuration.catalog
    try directory.write(try configuration.file())
    guard serving == nil else { return }
    let descriptor = try directory.listen()
    let server = DockerServer(routes, logger: logger, now: now) { await self.catalog }
    serving = Task { [logger] in
      do { try await server.run(on: descriptor) } catch {
        logger.error("ingress.docker-api-failed", metadata: ["error": "\(error)"])
      }
    }
  }
}
