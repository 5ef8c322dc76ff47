package import ClusterModel

/// The list of its containers that a node sends in probes. Peers use it to correct their outdated routes.
package struct PeerTasks: Hashable, Sendable {
  /// The most entries of `owners` that fit into one probe.
  private static let maximumOwners = 180

  /// Maps each address to a 16-bit hash of its task's id. Empty if the node has more than `maximumOwners` tasks.
  var owners: [IPv4Address: UInt16] = [:]
  /// The addresses of containers that are about to stop but still accept connections.
  var draining: Set<IPv4Address> = []

  /// Whether the endpoint's address belongs to another task by now.
  func hasReplaced(_ endpoint: TaskEndpoint) -> Bool {
    owners[endpoint.address].map { $0 != Self.tag(of: endpoint.id) } ?? false
  }

  /// A task's tag: the FNV-1a hash of its id, folded to 16 bits.
  private static func tag(of task: TaskID) -> UInt16 {
    let hash = task.rawValue.stableHash
    return UInt16(truncatingIfNeeded: hash ^ hash >> 16)
  }
}

extension PeerTasks {
  package init(_ tasks: [IPv4Address: TaskID], draining: Set<IPv4Address> = []) {
    self.init(owners: tasks.count > Self.maximumOwners ? [:] : tasks.mapValues(Self.tag), draining: draining)
  }
}
