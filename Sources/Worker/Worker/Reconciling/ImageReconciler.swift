/// Gets a container's image onto the node, so that the reconcilers after it can read the image.
package struct ImageReconciler: NodeReconciler {
  private let runtime: any ContainerRuntime

  package init(runtime: any ContainerRuntime) { self.runtime = runtime }

  package func prepare(_ request: ContainerRequest, create: CreateContainer) async throws -> CreatedContainer {
    var inputs = request.inputs
    inputs.image = try await runtime.image(for: request.container, login: inputs.login, progress: request.progress)
    return try await create(inputs)
  }
}
