package import ClusterModel
import Glibc
import NIOCore

package enum ThisMachine {
  /// Unlike `ProcessInfo.hostName`, this asks no name server.
  package static var hostname: String {
    var buffer = [CChar](repeating: 0, count: 256)
    return gethostname(&buffer, 255) == 0 ? String(nulTerminated: buffer) : ""
  }
}

extension ClusterNode {
  /// Whether this node is a worker on this machine. Addresses are compared too, since host names are not unique.
  package var runsTasksOnThisMachine: Bool {
    guard isWorker, description.hostname == ThisMachine.hostname else { return false }
    let addresses = description.underlay?.addresses ?? []
    return addresses.isEmpty || addresses.contains(where: Self.ownAddresses.contains)
  }

  /// Read once for a command, because each container adds an interface to the list.
  private static let ownAddresses = ((try? System.enumerateDevices()) ?? []).compactMap { $0.address?.ipAddress }
}

extension [ClusterNode] {
  package var localNode: NodeID? { first(where: \.runsTasksOnThisMachine)?.id }
  package var readyWorkers: [ClusterNode] { filter { $0.isWorker && $0.state == .ready } }

  /// Picks the node to load images on: this machine if it is a ready worker, otherwise any ready worker.
  package func imageNode() throws(WarrenError) -> ClusterNode {
    if let node = readyWorkers.first(where: \.runsTasksOnThisMachine) ?? readyWorkers.first { return node }
    throw WarrenError(
      .failedPrecondition, "no node that runs tasks is ready to take the images; see 'warren node list'")
  }
}
