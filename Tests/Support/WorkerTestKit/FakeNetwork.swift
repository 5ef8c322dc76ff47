import ClusterModel
import Worker

/// A worker's access to the network of a `FakeEngine`, which works until that worker is killed.
struct FakeNetwork: NodeReconciler {
  let engine: FakeEngine
  let life: Int

  func restore(_ running: [AdoptedContainer]) async throws -> Set<String> {
    try await engine.restore(running.filter(\.isServing).map(\.container), life)
    return []
  }

  func prepare(_ request: ContainerRequest, create: CreateContainer) async throws -> CreatedContainer {
    let address = try await engine.connect(request.container, life)
    var created = try await create(request.inputs)
    created.address = address
    return created
  }

  func transition(_ container: TaskContainer, to stage: ContainerStage) async throws {
    switch stage {
    case .starting: break
    case .serving, .notServing: try await engine.publish(container.id, stage == .serving, life)
    case .stopping, .removing: await engine.withdraw(container.id, life)
    }
  }

  func release(_ containerID: String) async throws { try await engine.disconnect(containerID, life) }
}
