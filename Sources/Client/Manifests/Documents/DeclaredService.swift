package import ClusterModel

/// A service as a file declares it.
package struct DeclaredService {
  package var spec: ServiceSpec
  var place: Place
  package var build: ImageBuild?
  /// The `pull_policy` as written. Compose has more policies than the spec can represent.
  package var statedPullPolicy: String?
  /// The targets of the bind mounts whose source is a path on this machine, not on the nodes.
  package var localTargets: Set<String> = []
  /// The service's networks, in the order in which Docker considers them as its gateway.
  package var gatewayOrder: [String] = []
  /// Whether its request for GPUs names no driver.
  package var takesAnyGPUVendor = false
  /// Whether the replicas are from `deploy.replicas`, as in a file for Swarm, which spreads them over the nodes.
  package var spreadsReplicas = false
  /// Nil outside a stack.
  package var lifeCycle: ComposeLifeCycle?
  package var swarm = SwarmReading()
  /// The project of the service's Compose file; nil for a native file.
  var project: ComposeProject?
  /// Maps a mount's target to its source as written, for each source that begins with `~/`.
  var homePaths: [String: String] = [:]

  /// The service's position in its file, such as `compose.yaml:3:5`.
  package var position: String { place.description }
  package var isFromCompose: Bool { project != nil }
}

struct ComposeProject {
  /// The stack's name or, outside a stack, the project name that Compose would use.
  let name: String
  /// The absolute path of the project's directory.
  let directory: String
}

/// A secret or a config with its value.
package struct DeclaredSecret {
  package var kind: ClusterSecret.Kind
  package var name: String
  package var labels: [String: String]
  package var data: [UInt8]
}

/// An object that a file uses but does not create.
package struct ExternalObject {
  package enum Kind: String { case network, volume, secret, config }

  package let kind: Kind
  package let name: String
}
