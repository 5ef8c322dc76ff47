package import ClusterModel
package import GRPCCore
package import WarrenAPI
import WarrenProto

extension WarrenClient {
  /// Call this before a command changes a stack.
  /// - Parameter isNamed: false if the name is only that of a directory.
  /// - Throws: `failedPrecondition` if the stack may be another machine's project of that name.
  package func claim(stack: String, isNamed: Bool, isDryRun: Bool = false, _ options: CallOptions) async throws {
    let nodes = try await clusterNodes(options)
    if nodes.contains(where: { $0.isManager && $0.description.featureLevel < .release09 }) { return }
    let request = Warren_V1_ClaimStackRequest.with {
      $0.name = stack
      $0.nodeID = nodes.localNode?.rawValue ?? ""
      $0.hostname = ThisMachine.hostname
      $0.named = isNamed
      $0.dryRun = isDryRun
    }
    _ = try await call { try await $0.claimStack(request, options: options) }
  }

  /// The node that `-H` or `DOCKER_HOST` names; nil without them.
  package func dockerHostNode(_ options: CallOptions) async throws -> NodeID? {
    guard case .remote? = ClusterTarget.dockerHost else { return nil }
    let id = try await call { try await $0.getCaller(.init(), options: options) }.nodeID
    return id.isEmpty ? nil : NodeID(id)
  }
}
