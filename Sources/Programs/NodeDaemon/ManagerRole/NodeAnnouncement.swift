import ClusterModel
import ClusterSecurity
import ClusterStore
import Logging
import ManagerCore
import NodeMembership
import ServiceLifecycle

/// Keeps what the store says of this manager true: where it is reached, what machine it is on, which member of Raft it
/// is.
struct NodeAnnouncement: Service {
  let configuration: DaemonConfiguration
  let member: UInt64
  var requestedRange: ClusterRange?
  let store: ClusterStore
  let logger: Logger

  /// Writes nothing when nothing has changed.
  /// - Parameter keys: of the certificates this node uses; nil when it does not know better than the store.
  func store(keys: [String]? = nil) async throws {
    let key = try? MeshKey(dataDirectory: configuration.dataDirectory)
    try await store.update { transaction in
      let stored = transaction.view.node(configuration.nodeID)
      // One that is no manager any more, or another member by now, has nothing to say; it finds out soon.
      if let stored, !stored.isLastingManager || stored.memberID > member { return }
      var node = try configuration.node(stored: stored)
      // One that runs containers is there once its worker has a session.
      if configuration.runsContainers { (node.state, node.message) = (stored?.state ?? .down, stored?.message ?? "") }
      if !configuration.runsContainers, node.isRebooting { node.orderedRestart = nil }
      node.memberID = member
      // A worker reports its own. The first is needed before that, to choose the cluster's range.
      if let key, !configuration.runsContainers || node.description.underlay == nil && transaction.view.nodes.count <= 1
      {
        let port = configuration.meshPort ?? node.description.underlay?.port ?? Underlay.defaultPort
        node.description.underlay = try configuration.underlay(publicKey: key.publicKey, port: port)
      }
      if var cluster = transaction.view.cluster, cluster.range == nil, let requestedRange,
        cluster.requestedRange != requestedRange
      {
        cluster.requestedRange = requestedRange
        try transaction.put(cluster)
      }
      if let keys, !keys.allSatisfy(node.keys.contains) {
        (node.keys, node.keysSince) = (keys, transaction.view.cluster?.restoration?.at)
        node.authority = (try transaction.view.cluster?.authority.map { try TrustBundle($0) })?.pins.first?.text ?? ""
      }
      if node != stored { try transaction.put(node) }
    }
  }

  /// The same at the start of a manager that is alone. A full disk does not keep its containers from coming up, as long
  /// as the node is known by its keys: what else has changed is stored by `run` once there is room.
  func begin(keys: [String]?) async throws {
    do {
      try await store(keys: keys)
      // Before the first service can be created.
      try await store.update { try AddressRules.admitNodesToNetwork(in: &$0) }
    } catch let error as WarrenError where error.code == .resourceExhausted {
      guard let known = store.view.node(configuration.nodeID), (keys ?? []).allSatisfy(known.keys.contains) else {
        throw error
      }
      logger.warning("node.announcement.postponed", metadata: ["reason": "\(error)"])
    }
  }

  /// Until it is stored, which takes a leader.
  func run() async throws {
    try? await cancelWhenGracefulShutdown {
      while true {
        do {
          try await store()
          break
        } catch is CancellationError {
          throw CancellationError()
        } catch {
          logger.debug("node.not-announced", metadata: ["reason": "\(error)"])
          // What is stored waits for a leader by itself; this is for what is refused at once.
          try await Task.sleep(for: .seconds(1))
        }
      }
    }
    try? await gracefulShutdown()
  }
}
