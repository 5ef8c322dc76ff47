import ClusterModel
import Containerd
import NIOConcurrencyHelpers
import VolumeStorage

/// The containers of standby servers. They belong to no task. If the daemon dies, the next `sweep` deletes them.
extension ContainerdRuntime {
  /// Runs the task's spec without a network, under the task's id.
  /// - Parameter inputs: the task's secrets.
  func startStandby(_ task: ClusterTask, of primary: PostgresServer, _ inputs: ContainerInputs, logDirectory: String)
    async throws
  {
    let id = task.id.rawValue
    var recipe = ContainerRecipe(
      id: id, image: try await image(of: primary), spec: task.spec.container, hostname: "standby", network: .isolated,
      logDirectory: logDirectory)
    let node = ClusterNode(id: configuration.node, roles: [], description: configuration.machine)
    recipe.spec.env = recipe.spec.env.map(TaskTemplate(task, on: node).expand) + inputs.env
    recipe.spec.mounts += inputs.mounts
    // The directory is in memory.
    recipe.spec.options.logMaxBytes = 256 << 10
    recipe.spec.options.logMaxFiles = 2
    recipe.filesOfUser = inputs.filesOfUser
    recipe.labels = [Label.cluster: configuration.cluster.rawValue, Label.node: configuration.node.rawValue]
    recipe.limits = task.spec.limits
    recipe.pidsLimit = task.spec.pidsLimit
    standbys.withLockedValue { _ = $0.insert(id) }
    try await containerStore.create(recipe)
    _ = try await containerStore.start(id)
  }

  func removeStandby(_ id: String) async throws {
    try await containerStore.delete(id)
    standbys.withLockedValue { _ = $0.remove(id) }
  }

  /// Without the image of that digest, takes the one of that name, as the service itself would on this node. Nothing is
  /// pulled: the leader sends a standby's node its images.
  func image(of primary: PostgresServer) async throws -> PreparedImage {
    for digest in [primary.imageDigest, ""] {
      do { return try await images.ensure(primary.image, digest: digest, mayPull: false) } catch
        where !isAbsence(error)
      {
        try Task.checkCancellation()
      }
    }
    throw WarrenError(.notFound, "the standby's node lacks the image \(primary.image); see: warren image list")
  }

  func isStandby(_ id: String) -> Bool { standbys.withLockedValue { $0.contains(id) } }
}
