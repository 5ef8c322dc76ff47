import ClusterModel
import ClusterSecurity
import ClusterStore
import Glibc
import HostNetwork
import Logging
import ServiceLifecycle

/// Relays mesh traffic between workers on a manager that runs no containers. Such a manager has no worker journal, so
/// the relay reads its peers from the local store. A failure is logged and does not stop the daemon.
struct ManagerRelay: Service {
  let configuration: DaemonConfiguration
  let store: ClusterStore
  let logger: Logger
  let mesh: Mesh
  private let rules: RelayRules

  /// Fails if the daemon does not run as root or has no mesh key.
  init?(configuration: DaemonConfiguration, store: ClusterStore, logger: Logger) {
    guard geteuid() == 0, let key = try? MeshKey(dataDirectory: configuration.dataDirectory) else { return nil }
    let settings = configuration.meshSettings(key)
    self.configuration = configuration
    self.store = store
    self.logger = logger
    mesh = Mesh(settings, logger: logger)
    rules = RelayRules(device: settings.device)
  }

  func run() async throws {
    let (wakeUps, wake) = AsyncStream.makeWakeUps()
    await cancelWhenGracefulShutdown {
      await withDiscardingTaskGroup { group in
        group.addTask { await mesh.run() }
        group.addTask { for await _ in mesh.changes { await announce(port: mesh.report.port) } }
        group.addTask { await store.follow([.node]) { _ in wake.yield() } }
        // Reconcile periodically too, because a firewall reload may have removed the rules.
        group.addTask { while (try? await Task.sleep(for: .seconds(30))) != nil { wake.yield() } }
        var isRelaying = false
        for await _ in wakeUps { isRelaying = await reconcile(wasRelaying: isRelaying) }
      }
    }
  }

  /// - Returns: whether this manager is now relaying.
  private func reconcile(wasRelaying: Bool) async -> Bool {
    let view = store.view
    let workers = view.nodes.filter(\.isWorker).compactMap(MeshPeer.init)
    // A relay is needed only between two or more workers.
    guard let range = view.cluster?.range, let own = view.node(configuration.nodeID).flatMap(MeshPeer.init),
      own.relayLane != nil, workers.count > 1
    else {
      await mesh.follow(nil)
      if wasRelaying { try? await rules.remove() }
      return false
    }
    do { try await rules.install(range) } catch {
      logger.warning("relay.failed", metadata: ["error": "\(error)"])
      return wasRelaying
    }
    let peers = view.nodes.compactMap(MeshPeer.init).indexed(by: \.id)
    await mesh.follow(MeshPlan(node: own.id, range: range, peers: peers, wanted: []))
    return true
  }

  private func announce(port: UInt16) async {
    guard let known = store.view.node(configuration.nodeID)?.description.underlay?.port, known != port else { return }
    try? await store.updateBeforeMigration { transaction in
      guard var node = transaction.view.node(configuration.nodeID) else { return }
      node.description.underlay?.port = port
      try transaction.put(node)
    }
  }
}
