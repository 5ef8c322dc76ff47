import ClusterModel
import ClusterSecurity
import ClusterStore
import Logging
import ManagerCore
import NodeMembership
import ServiceLifecycle

/// Keeps this manager's record in the store up to date: its addresses, its machine and its Raft member ID.
struct NodeAnnouncement: Service {
  let configuration: DaemonConfiguration
  let member: UInt64
  var requestedRange: ClusterRange?
  let store: ClusterStore
  let logger: Logger

  /// Writes this node's record if it has changed.
  /// - Parameter keys: the fingerprints of this node's certificate keys; nil keeps the stored fingerprints.
  func store(keys: [String]? = nil) async throws {
    let key = try? MeshKey(dataDirectory: configuration.dataDirectory)
    try await store.updateBeforeMigration { transaction in
      let stored = transaction.view.node(configuration.nodeID)
      // A manager that was demoted or replaced must not overwrite the record. `RoleWatch` will soon end this daemon.
      if let stored, !stored.isLastingManager || stored.memberID > member { return }
      var node = try configuration.node(stored: stored)
      // A node that runs containers becomes ready only when its worker has a session.
      if configuration.runsContainers { (node.state, node.message) = (stored?.state ?? .down, stored?.message ?? "") }
      if !configuration.runsContainers, node.isRebooting { node.orderedRestart = nil }
      node.memberID = member
      // A worker normally reports its own underlay (its mesh key and host network). On the cluster's first node, write
      // the underlay here, because the cluster's address range is chosen from it before the worker connects.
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

  /// Stores this node's record when a single manager starts. A full disk is tolerated if the store already has the
  /// node's keys, so that containers can still start. `run` then stores the record once there is room.
  func begin(keys: [String]?) async throws {
    do {
      try await store(keys: keys)
      // The node must be in the cluster network before the first service can be created.
      try await store.updateBeforeMigration { try AddressRules.admitNodesToNetwork(in: &$0) }
    } catch let error as WarrenError where error.code == .resourceExhausted {
      guard let known = store.view.node(configuration.nodeID), (keys ?? []).allSatisfy(known.keys.contains) else {
        throw error
      }
      logger.warning("node.announcement.postponed", metadata: ["reason": "\(error)"])
    }
  }

  /// Retries until the record is stored, which needs a leader.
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
          // Avoids a busy loop when the write fails at once. While there is no leader, `store` itself waits.
          try await Task.sleep(for: .seconds(1))
        }
      }
    }
    try? await gracefulShutdown()
  }
}
