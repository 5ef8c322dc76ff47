import ClusterModel

/// One unit of access that a service has outside its own stack: a resource that it can reach, or one that it publishes.
struct Grant {
  enum Resource: Hashable {
    /// A path on a node. `options` say how submounts of the path are treated.
    case path(String, options: [String])
    /// A volume that is not the stack's own.
    case volume(String, subpath: String)
    case device(String)
    /// A network that is not the stack's own.
    case network(String)
    /// A DNS name or a fixed address by which other services can reach this service in `network`.
    case name(String, network: String)
    /// A published port.
    case port(String)
    /// A host name that the ingress routes to the service, or a label that configures a reverse proxy's routes.
    case site(String)
    /// Any other access, described as text, such as a capability or another stack's secret.
    case setting(String)
  }

  /// The nodes to which a grant applies, for a resource that differs from node to node.
  enum Place: Hashable {
    case unspecified
    case node(NodeID)
    /// Any node that the scheduler may choose, including nodes that join later.
    case anyNode
  }

  let service: String
  /// The Compose key that causes this grant, for error messages. It may include the key's value.
  let key: String
  let resource: Resource
  var place = Place.unspecified
  /// The degree of access. A higher level implies the lower levels: for example, a writable mount implies a read-only
  /// mount.
  var level: UInt64 = 0

  /// Whether the grant is a published port or site. A deployer may not remove such a grant, because clients depend on
  /// it and only an administrator could restore it.
  var isPublished: Bool {
    switch resource {
    case .port, .site: true
    default: false
    }
  }
}
