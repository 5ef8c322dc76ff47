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
  package func prepared(_ spec: ServiceSpec, _ options: CallOptions) async throws -> PreparedSpec {
    let hasPaths = spec.task.container.mounts.contains { $0.kind == .bind }
    let needsNodes = hasPaths || !spec.task.container.devices.isEmpty || !spec.task.placement.constraints.isEmpty
    let nodes = needsNodes ? try await clusterNodes(options) : []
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
    return (notes + devices + nearMisses(among: workers)).map { "service \(name): \($0)" }
  }

  /// The constraints that miss a node's label only by its case. Swarm ignores the case of a label's value.
  private func nearMisses(among nodes: [ClusterNode]) -> [String] {
    task.placement.constraints.compactMap { try? Constraint(parsing: $0) }.compactMap { constraint in
      guard case .label(let name) = constraint.key else { return nil }
      let wanted = "\(name)=\(constraint.value)"
      for node in nodes where node.labels[name] != constraint.value {
        let labels = node.labels.map { "\($0)=\($1)" }
        guard let label = labels.sorted().first(where: { $0.lowercased() == wanted.lowercased() }) else { continue }
        return "the constraint \(constraint) differs from the label \(label) of node \(node.id) only in case, "
          + "which counts in Warren; write them alike"
      }
      return nil
    }
  }
}
