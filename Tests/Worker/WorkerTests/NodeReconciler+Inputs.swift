import ClusterModel
import WorkerTestKit

@testable import Worker

extension NodeReconciler {
  /// Prepares a container, and returns the inputs that the runtime would have received.
  /// - Parameter check: runs in the runtime's place.
  @discardableResult
  func inputs(
    for task: ClusterTask, image: ContainerImage = .fake(), progress: @escaping @Sendable (String) -> Void = { _ in },
    check: (ContainerInputs) throws -> Void = { _ in }
  ) async throws -> ContainerInputs {
    var request = ContainerRequest(container: TaskContainer(task: task, attempt: 0), progress: progress)
    request.inputs.image = image
    var given = ContainerInputs()
    _ = try await prepare(request) { inputs in
      given = inputs
      try check(inputs)
      return CreatedContainer(address: "")
    }
    return given
  }
}

extension ClusterTask {
  static func sample(_ id: TaskID = "t", _ change: (inout ContainerSpec) -> Void = { _ in }) -> ClusterTask {
    var spec = TaskSpec(container: ContainerSpec(image: "web"))
    change(&spec.container)
    return ClusterTask(id: id, serviceID: "s", serviceName: "web", slot: 1, revision: 1, spec: spec)
  }
}
