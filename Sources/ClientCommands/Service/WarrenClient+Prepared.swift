import ClusterModel
import CommandKit
import GRPCCore
import WarrenAPI
import WarrenProto

extension WarrenClient {
  /// The spec as a manager would store it now. Prints what may surprise about it.
  ///
  /// Call it before a spec is sent: it fails on a manager that is too old for the spec, which would store it and start
  /// its containers without the fields that it does not know.
  func prepared(_ spec: ServiceSpec, _ options: CallOptions) async throws -> ServiceSpec {
    if spec.requiredFeatureLevel > .secrets {
      try spec.requiredFeatureLevel.require(ofManagersAmong: try await allNodes(options).map(ClusterNode.init(wire:)))
    }
    try await warn(of: [spec], options)
    return try await pinningSecrets(of: spec, options)
  }

  func warn(of specs: [ServiceSpec], _ options: CallOptions) async throws {
    try await warnOfUnknownVolumes(specs, options)
    for spec in specs { for note in spec.notes { Terminal.note("warning: service \(spec.name): \(note)") } }
  }
}
