import ClusterModel

/// A node's operating system and architecture, which decide whether an image can run on it.
struct NodePlatform: Hashable, CustomStringConvertible {
  let os: String
  let architecture: String

  init(_ node: ClusterNode) { (os, architecture) = (node.description.os, node.description.architecture) }

  var description: String { "\(os)/\(architecture)" }
}
