package import ClusterModel

/// What the resolver knows of one service.
package struct ZoneService: Hashable, Sendable, Codable {
  package struct Task: Hashable, Sendable, Codable {
    package var address: IPv4Address
    /// The `LABEL` in the task's name `SERVICE.LABEL`: its slot, or its node for a global service.
    package var label: String
    package var hostname: String
    package var networks: [String]
    /// Whether this task is a backend of the service's virtual IP.
    package var isBackend = false
    /// Decides between tasks that share a DNS name: only the highest rank is returned. Rank 0 is never returned.
    package var rank = 1
    /// Whether the node's DNS servers are off limits: the task has only internal networks, or has its own DNS servers.
    package var isInternal = false
    package var isInStack = false
    /// The address returned when this task looks up itself or its service. If nil, it gets the usual answer.
    package var ownAddress: IPv4Address?

    package init(address: IPv4Address, label: String, hostname: String, networks: [String]) {
      (self.address, self.label, self.hostname, self.networks) = (address, label, hostname, networks)
    }
  }

  package var name = ""
  /// The service's virtual IP; nil if this node has received the service's tasks but not its `ServiceRecord`.
  package var virtualIP: IPv4Address?
  package var networks: [NetworkAttachment] = []
  package var tasks: [Task] = []
  /// Whether the service's names resolve to its ready tasks instead of its virtual IP.
  package var isRoundRobin = false

  package init() {}
}
