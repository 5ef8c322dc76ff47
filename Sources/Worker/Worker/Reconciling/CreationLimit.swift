import ClusterModel

/// Limits concurrent container creations. The limit applies to the reconcilers after this one, and to the runtime.
struct CreationLimit: NodeReconciler {
  private let gate: Gate

  init(_ limit: Int) { gate = Gate(limit: limit) }

  func prepare(_ request: ContainerRequest, create: CreateContainer) async throws -> CreatedContainer {
    try await gate.enter()
    defer { gate.leave() }
    return try await create(request.inputs)
  }
}
