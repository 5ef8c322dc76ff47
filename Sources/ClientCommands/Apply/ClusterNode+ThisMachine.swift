import ClusterModel
import Glibc
import NIOCore

extension ClusterNode {
  /// A host name alone could be that of a machine elsewhere.
  var runsTasksOnThisMachine: Bool {
    var buffer = [CChar](repeating: 0, count: 256)
    guard isWorker, gethostname(&buffer, 255) == 0,
      description.hostname == String(nulTerminated: buffer)
    else { return false }
    let addresses = description.underlay?.addresses ?? []
    let own = ((try? System.enumerateDevices()) ?? []).compactMap { $0.address?.ipAddress }
    return addresses.isEmpty || addresses.contains(where: own.contains)
  }
}

extension [ClusterNode] {
  var localNode: NodeID? { first(where: \.runsTasksOnThisMachine)?.id }
  var readyWorkers: [ClusterNode] { filter { $0.isWorker && $0.state == .ready } }
}
