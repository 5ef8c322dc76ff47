package import ClusterModel
import Crypto

/// The cluster, node and role that a certificate identifies.
///
/// As text it is a SPIFFE ID, `spiffe://CLUSTER/ROLE/NODE`:
/// https://github.com/spiffe/spiffe/blob/main/standards/SPIFFE-ID.md
package struct NodeIdentity: Hashable, Sendable, CustomStringConvertible {
  package enum Role: String, Sendable, CaseIterable {
    /// A user or a user's tool. For this role, `node` holds the name of the user's login context, not of a node.
    case admin
    /// Users with fewer rights than `admin`. Warren versions that predate these roles refuse their certificates.
    case viewer, deployer
    /// A node that runs the cluster, and may also run containers.
    case manager
    case worker

    package init(_ role: IssuedContext.Role) {
      self =
        switch role {
        case .admin: .admin
        case .viewer: .viewer
        case .deployer: .deployer
        }
    }

    package var isNode: Bool { self == .manager || self == .worker }
    package var isLimitedContext: Bool { self == .viewer || self == .deployer }
  }

  package let cluster: ClusterID
  package let node: NodeID
  package let role: Role
  /// Whether this is a dashboard login, marked by the URI suffix `/browser`. The mark is in the certificate, so the
  /// login stays restricted even if a restore loses its stored record. Older versions refuse such a URI.
  package let isBrowser: Bool

  static let longestName = 63

  /// - Throws: `invalidArgument` if the cluster or node name cannot be used in a certificate.
  package init(cluster: ClusterID, node: NodeID, role: Role, isBrowser: Bool = false) throws(WarrenError) {
    guard cluster.rawValue.isName(upTo: Self.longestName) else {
      throw WarrenError(.invalidArgument, "\(cluster.rawValue.quoted) is not a cluster's id")
    }
    guard node.rawValue.isName(upTo: Self.longestName) else {
      throw WarrenError(
        .invalidArgument,
        "\(node.rawValue.quoted) cannot be a node's name; use 1 to \(Self.longestName) letters, digits, '-', '_' and '.', with a letter or digit first"
      )
    }
    self.cluster = cluster
    self.node = node
    self.role = role
    self.isBrowser = isBrowser
  }

  /// Returns nil if the text is not a valid identity URI.
  package init?(uri: String) {
    guard uri.utf8.count <= 256, uri.hasPrefix("spiffe://") else { return nil }
    let parts = uri.dropFirst("spiffe://".count).fields(separator: "/").map(String.init)
    let isBrowser = parts.dropFirst(3) == ["browser"]
    guard parts.count == 3 || isBrowser, let role = Role(rawValue: parts[1]),
      let identity = try? NodeIdentity(
        cluster: ClusterID(parts[0]), node: NodeID(parts[2]), role: role, isBrowser: isBrowser)
    else { return nil }
    self = identity
  }

  package var uri: String { "spiffe://\(cluster)/\(role.rawValue)/\(node)\(isBrowser ? "/browser" : "")" }

  /// Whether this is a restricted login, which works only while the cluster's store has a record of it.
  package var isLimited: Bool { role.isLimitedContext || isBrowser }

  /// The host names in the node's certificate, for TLS verification: one for the node, and `ROLE.warren` for its role.
  package var serverNames: [String] { [Self.serverName(of: node), Self.serverName(of: role)] }

  /// The node's unique DNS name: `NAME.node.warren`, or `HASH.hash.warren` if its name is not a lower-case DNS name.
  package static func serverName(of node: NodeID) -> String {
    let isPlain = node.rawValue == node.rawValue.lowercased()
    let labels = node.rawValue.fields(separator: ".")
    if isPlain, labels.allSatisfy({ String($0).whyNotDNSLabel == nil }) { return "\(node).node.warren" }
    return "\(Hexadecimal.text(SHA256.hash(data: Array(node.rawValue.utf8)).prefix(16))).hash.warren"
  }

  package static func serverName(of role: Role) -> String { "\(role.rawValue).warren" }

  package var description: String { "\(role.rawValue) \(node)" }

}
