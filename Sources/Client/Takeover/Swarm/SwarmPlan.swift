import ClusterModel

/// The part of a takeover's plan that only Swarm needs.
struct SwarmPlan: Sendable {
  struct Image: Sendable {
    /// The image's name in the file.
    let name: String
    /// The digest that Swarm runs; nil if that is not known.
    let digest: String?
    var services: [String] = []
    /// The nodes that may run it. Those on which Swarm runs it come first.
    var nodes: [NodeID] = []
    /// The nodes on which Swarm runs it. The image may lack the platform of any other.
    var requiredNodes: Set<NodeID> = []
  }

  /// A path on a node's own disk, to which a service writes there.
  struct Path: Sendable {
    let path: String
    let service: String
    let node: NodeID
  }

  var services: [SwarmService] = []
  /// The labels that each node of Swarm has there, and lacks in Warren.
  var labels: [NodeID: [String: String]] = [:]
  var registries: [NodeID: RegistryAccess] = [:]
  var images: [Image] = []
  /// The digests of the services' images, pulled or loaded.
  var digests: Set<String> = []
  /// The external secrets and configs that Warren lacks, with their values.
  var secrets: [ObjectName: [UInt8]] = [:]
  /// The loaded images, secrets and configs that Warren has already, as the plan names them.
  var present: Set<String> = []
  var paths: [Path] = []
  var sharedPaths: Set<String> = []
  /// For each service, constraints that place it in a dry run as its labels and its data will.
  var constraints: [String: [String]] = [:]
  var portLines: [String] = []

  var preparationLines: [String] {
    let nodes = labels.sorted(on: \.key).map { node, labels in
      let list = labels.sorted(on: \.key).map { "\($0)=\($1)" }.joined(separator: ", ")
      return "use node \(node)\(labels.isEmpty ? "" : ", and give it Swarm's labels \(list)")"
    }
    let access = Set(registries.values.flatMap(\.files).map(\.purpose)).sorted().map { "let the nodes use \($0)" }
    let pulls = images.map { "pull \($0.name) on \($0.nodes.sorted().map(\.rawValue).abridgedList)" }
    let copies = secrets.keys.sorted().map { "copy \($0)" }
    return nodes + access + pulls + copies + present.sorted().map { "use Warren's \($0)" }
  }

  var stopLines: [String] {
    let names = services.filter { !$0.isLeftAlone }.map(\.name).joined(separator: ", ")
    return names.isEmpty ? [] : ["record the specs of Swarm's \(names), stop them, and unpublish their ports"]
  }

  /// The end of the plan's line about a path.
  func place(of path: String) -> String {
    if sharedPaths.contains(path) { return ", on a shared file system" }
    let nodes = Set(paths.filter { $0.path == path }.map(\.node.rawValue)).sorted()
    return nodes.isEmpty ? "" : ", on \(nodes.abridgedList)"
  }
}
