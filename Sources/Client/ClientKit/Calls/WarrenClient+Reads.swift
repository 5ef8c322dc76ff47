package import GRPCCore
package import WarrenAPI
package import WarrenProto

extension WarrenClient {
  package func task(_ id: String, _ options: CallOptions) async throws -> Warren_V1_Task {
    try await call { try await $0.getTask(.with { $0.id = id }, options: options) }.task
  }

  /// Lists a node's images. If `node` is empty, lists those of the manager that this client is connected to.
  package func images(
    on node: String, withDefaults: Bool = false, _ options: CallOptions
  ) async throws -> [Warren_V1_Image] {
    let request = Warren_V1_ListImagesRequest.with {
      $0.nodeID = node
      $0.defaults = withDefaults
    }
    return try await call { try await $0.listImages(request, options: options) }.images
  }
}
