package import GRPCCore
package import WarrenAPI
package import WarrenProto

extension WarrenClient {
  package func task(_ id: String, _ options: CallOptions) async throws -> Warren_V1_Task {
    try await call { try await $0.getTask(.with { $0.id = id }, options: options) }.task
  }

  /// Lists a node's images. If `node` is empty, lists those of the manager that this client is connected to.
  package func images(on node: String, _ options: CallOptions) async throws -> [Warren_V1_Image] {
    try await call { try await $0.listImages(.with { $0.nodeID = node }, options: options) }.images
  }
}
