package import ClusterModel

/// What the resolver knows of one service.
package struct ZoneService: Hashable, Sendable, Codable {
  package struct Task: Hashable, Sendable, Codable {
    package var address: IPv4Address
    /// What follows the service's name in its own: its slot, or for a global service its node.
    package var label: String
    package var hostname: String
    package var networks: [String]
    /// The virtual IP leads to it.
    package var isBackend = false
    /// Of the tasks of one slot, the highest is the one that the slot's name means. 0 has no name.
    package var rank = 1
    /// Its queries never go to the node's servers: it is in internal networks only, or has servers of its own.
    package var isInternal = false
    package var isInStack = false
    /// What its own names mean to itself; nil for the same as to others.
    package var ownAddress: IPv4Address?

    package init(address: IPv4Address, label: String, hostname: String, networks: [String]) {
      (self.address, self.label, self.hostname, self.networks) = (address, label, hostname, networks)
    }
  }

  package var name = ""
  /// Nil when the node knows only its tasks.
  package var virtualIP: IPv4Address?
  package var networks: [NetworkAttachment] = []
  package var tasks: [Task] = []
  /// Its names resolve to its ready tasks.
  package var isRoundRobin = false

  package init() {}
}
