import ClusterModel

/// One unit of access that a service has outside its own stack: a resource that it can reach, or one that it publishes.
struct Grant {
  enum Resource: Hashable {
    /// A path on a node. `options` say how mounts below the path are treated.
    case path(String, options: [String])
    /// A volume that is not the stack's own.
    case volume(String, subpath: String)
    case device(String)
    /// A network that is not the stack's own.
    case network(String)
    /// A name or a fixed address that others may use in that network.
    case name(String, network: String)
    /// A published port.
    case port(String)
    /// A name under which the ingress publishes the service, or a label from which a proxy makes routes.
    case site(String)
    /// Any other access, described as text, such as a capability or another stack's secret.
    case setting(String)
  }

  /// The nodes on which a node-specific resource is reached.
  enum Place: Hashable {
    case unspecified
    case node(NodeID)
    /// Any node that the scheduler may choose, including nodes that join later.
    case anyNode
  }

  let service: String
  /// The Compose key that gives this grant, with its value where that helps.
  let key: String
  let resource: Resource
  var place = Place.unspecified
  /// The degree of access. A grant includes the same grant at any lower level, as a writable mount includes a read-only
  /// mount.
  var level: UInt64 = 0

  /// Whether clients depend on the grant. A deployer may not remove such a grant, because only an administrator could
  /// add it again.
  var isPublished: Bool {
    switch resource {
    case .port, .site: true
    default: false
    }
  }
}
