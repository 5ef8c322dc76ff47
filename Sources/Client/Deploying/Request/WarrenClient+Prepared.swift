import ClientKit
package import ClusterModel
import CommandKit
package import GRPCCore
package import WarrenAPI
import WarrenProto

package struct PreparedSpec {
  package let spec: ServiceSpec
  /// The id of the node that runs on this machine, if the spec has a bind mount; otherwise empty.
  package let localNodeID: String
}

extension WarrenClient {
  /// Returns the spec with its secrets resolved to their current versions, and prints any warnings about it.
  ///
  /// Call this before sending a spec. It throws if a manager is too old for the spec, because that manager would
  /// silently ignore the newer fields when it starts the containers.
  /// - Parameter knownNodes: the cluster's nodes, if the caller has read them already.
  package func prepared(
    _ spec: ServiceSpec, knownNodes: [ClusterNode]? = nil, _ options: CallOptions
  ) async throws -> PreparedSpec {
    var nodes = knownNodes ?? []
    let hasPaths = spec.task.container.mounts.contains { $0.kind == .bind }
    // Named volumes need recent managers. Older ones may let a new volume hide existing data of the same name.
    let level = max(spec.requiredFeatureLevel, spec.task.namedVolumes.isEmpty ? .base : .dataRecords)
    if knownNodes == nil, level > .secrets || hasPaths { nodes = try await clusterNodes(options) }
    try level.require(ofManagersAmong: nodes)
    Terminal.warnings(spec.warnings(among: nodes))
    let pinned = try await pinningSecrets(of: spec, options)
    return PreparedSpec(spec: pinned, localNodeID: hasPaths ? nodes.localNode?.rawValue ?? "" : "")
  }
}

extension ServiceSpec {
  /// The warnings about running the service on these nodes.
  package func warnings(among nodes: [ClusterNode]) -> [String] {
    let workers = nodes.filter(\.isWorker)
    let skipped = workers.flatMap { $0.skippedDevices(of: task.container).distinct(by: \.self) }
    let devices = skipped.distinct(by: \.self).map { device in
      skipped.count { $0 == device } == workers.count
        ? "no node has the device \(device), so the privileged container starts without it"
        : "not every node has the device \(device), and on the others the privileged container starts without it"
    }
    return (notes + devices).map { "service \(name): \($0)" }
  }
}
