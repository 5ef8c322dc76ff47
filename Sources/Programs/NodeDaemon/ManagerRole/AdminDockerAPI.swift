import ClusterModel
import ClusterStore
import Dispatching
import DockerAPI
import Listeners
import Logging
import ManagerAPI
import NIOConcurrencyHelpers
import Raft
import ServiceLifecycle

/// Serves the Docker API for a manager's administrators, on a socket next to Warren's own socket and with the same
/// permissions.
struct AdminDockerAPI: Service {
  /// The path of Warren's own API socket.
  let socket: String
  let routes: DockerRoutes
  let store: ClusterStore
  let logger: Logger
  private let cache = NIOLockedValueBox<(index: LogIndex, catalog: Catalog)?>(nil)

  /// The Docker socket's path. It is derived from `socket`, so daemons that share a directory do not collide.
  private var path: String {
    socket.hasSuffix("/warren.sock") ? socket.dropLast("warren.sock".count) + "docker.sock" : socket + ".docker"
  }

  func run() async throws {
    let listener: UnixListener
    do { listener = try UnixListener(path: path, group: APIServer.socketGroup) } catch {
      logger.warning("docker-api.off", metadata: ["error": "\(error)"])
      return try await gracefulShutdown()
    }
    defer { listener.removeFile() }
    let server = DockerServer(routes, logger: logger, now: { .now }) { catalog() }
    try await cancelWhenGracefulShutdown { try await server.run(on: listener.descriptor) }
  }

  /// Builds the Docker API's catalog from the store, and caches the result until the store changes.
  private func catalog() -> Catalog? {
    let view = store.view
    guard view.cluster != nil else { return nil }
    return cache.withLockedValue { cache in
      if let cache, cache.index == view.index { return cache.catalog }
      var catalog = Catalog(CatalogProjection.catalogRecords(in: view))
      catalog.version = (cache?.catalog.version ?? 0) + 1
      cache = (view.index, catalog)
      return catalog
    }
  }
}
