package import ClusterModel
import ClusterSecurity
package import ClusterStore
package import X509

/// Stores facts that are only used to detect problems.
package enum NodeReports {
  private static let mostContexts = 100
  /// A client certificate that is valid for less than this is meant to expire, so its expiry is not reported.
  private static let shortestWatchedContext = Duration.seconds(30 * 86_400)

  /// Stores a node's faults, within size limits. Writes nothing if they are unchanged.
  package static func record(_ faults: NodeFaults, of id: NodeID, in transaction: inout StoreTransaction) throws {
    guard var node = transaction.view.node(id) else { return }
    var faults = faults
    faults.unreachablePeers = faults.unreachablePeers.prefix(NodeFaults.mostPeers).filter {
      transaction.view.node($0) != nil
    }
    faults.dockerCopies = faults.dockerCopies.prefix(NodeFaults.mostDockerCopies).filter {
      transaction.view.service(named: $0) != nil
    }
    faults.failedHelpers = faults.failedHelpers.prefix(8).map { $0.clipped(toBytes: 64) }
    faults.unfinishedTakeovers = faults.unfinishedTakeovers.prefix(64).map { $0.clipped(toBytes: 64) }
    faults.dashboardProblem = faults.dashboardProblem.clipped(toBytes: 300)
    faults.largestItems = faults.largestItems.prefix(NodeFaults.mostLargestItems).map { item in
      var item = item
      item.name = item.name.clipped(toBytes: 200)
      item.id = item.id.clipped(toBytes: 64)
      item.disk = item.disk.clipped(toBytes: 200)
      item.path = item.path.clipped(toBytes: 200)
      return item
    }
    faults.disks = faults.disks.prefix(NodeFaults.mostDisks).map { disk in
      var disk = disk
      disk.directory = disk.directory.clipped(toBytes: 200)
      disk.fileSystem = disk.fileSystem.clipped(toBytes: 32)
      // A failover depends on the services of a stalled disk.
      let mostServices = disk.state == .stalled ? ClusterNode.mostTasks : 64
      disk.services = disk.services.prefix(mostServices).filter { transaction.view.service(named: $0) != nil }
      disk.paths = disk.paths.prefix(3).map { $0.clipped(toBytes: 200) }
      // A daemon that has restarted no longer knows when the disk ran out of space.
      return disk.continuing(node.faults?.disks ?? [])
    }
    node.faults = faults == NodeFaults() ? nil : faults
    if node != transaction.view.node(id) { try transaction.put(node) }
  }

  /// Records when a client certificate expires. For each context name, only the latest expiry is kept.
  package static func record(context name: String, _ certificate: Certificate, in transaction: inout StoreTransaction)
    throws
  {
    guard var cluster = transaction.view.cluster, certificate.validity >= shortestWatchedContext else { return }
    // An expired browser login is no fault of the cluster: the dashboard itself tells the user how to log in again.
    if certificate.claimedIdentity?.isBrowser == true { return }
    let known = cluster.contexts
    if known.contains(where: { $0.name == name && $0.expiresAt >= certificate.expiresAt }) { return }
    let record = ContextRecord(name: name, serial: certificate.serialText, expiresAt: certificate.expiresAt)
    cluster.contexts = (known.filter { $0.name != name } + [record]).suffix(mostContexts)
    try transaction.put(cluster)
  }
}
