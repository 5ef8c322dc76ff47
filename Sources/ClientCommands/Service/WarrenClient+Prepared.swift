import ClusterModel
import CommandKit
import GRPCCore
import WarrenAPI
import WarrenProto

struct PreparedSpec {
  let spec: ServiceSpec
  /// The node on this machine, if the spec has a bind mount; else empty.
  let localNodeID: String
}

extension WarrenClient {
  /// The spec as a manager would store it now. Prints what may surprise about it.
  ///
  /// Call it before a spec is sent: it fails on a manager that is too old for the spec, which would store it and start
  /// its containers without the fields that it does not know.
  func prepared(_ spec: ServiceSpec, _ options: CallOptions) async throws -> PreparedSpec {
    var nodes: [ClusterNode] = []
    let hasPaths = spec.task.container.mounts.contains { $0.kind == .bind }
    if spec.requiredFeatureLevel > .secrets || hasPaths {
      nodes = try await allNodes(options).map(ClusterNode.init(wire:))
    }
    if spec.requiredFeatureLevel > .secrets { try spec.requiredFeatureLevel.require(ofManagersAmong: nodes) }
    try await warn(of: [spec], nodes: nodes, options)
    let pinned = try await pinningSecrets(of: spec, options)
    return PreparedSpec(spec: pinned, localNodeID: hasPaths ? nodes.localNode?.rawValue ?? "" : "")
  }

  func warn(of specs: [ServiceSpec], nodes: [ClusterNode], _ options: CallOptions) async throws {
    if !nodes.managersSupport(.dataRecords) { try await warnOfUnknownVolumes(specs, options) }
    for spec in specs { for note in spec.notes { Terminal.note("warning: service \(spec.name): \(note)") } }
  }
}
