import ClusterModel
import Containerd
import Foundation
import NIOConcurrencyHelpers

/// A container in which the daemon runs programs of a service's image for its own purposes. It belongs to no task, and
/// has no network, no capabilities and a read-only root.
struct ToolContainer: Sendable {
  struct Request: Sendable {
    var image: String
    var imageDigest: String
    /// `UID:GID`.
    var user: String
    var limits: Resources
    var mounts: [Mount] = []
  }

  fileprivate let id: String
  fileprivate let containers: Containers

  /// Starts a program, whose messages are not translated. Dropping the output kills it.
  func run(_ arguments: [String], input: AsyncStream<ExecInput> = AsyncStream { $0.finish() }) async throws
    -> AsyncThrowingStream<ExecOutput, any Error>
  {
    var command = ExecCommand(arguments: arguments)
    command.env = ["LC_ALL=C"]
    return try await containers.exec(in: id, command, input: input)
  }
}

extension ContainerdRuntime {
  /// Runs `body` with a new container, and then deletes that. If the daemon dies first, the next `sweep` deletes it.
  /// - Parameter directory: a directory for the container's output.
  /// - Throws: `notFound` if the image is not on this node. Nothing is pulled.
  func withToolContainer<Value: Sendable>(
    _ request: ToolContainer.Request, directory: String, _ body: (ToolContainer) async throws -> Value
  ) async throws -> Value {
    let image = try await image(for: request)
    var spec = ContainerSpec(image: request.image)
    spec.entrypoint = ["sleep", "\(Int32.max)"]
    spec.user = request.user
    spec.workingDirectory = "/"
    spec.mounts = request.mounts
    spec.readOnly = true
    spec.capDrop = ["ALL"]
    let id = "tool-\(TaskID.random())"
    var recipe = ContainerRecipe(
      id: id, image: image, spec: spec, hostname: "tool", network: .isolated, logDirectory: directory)
    recipe.labels = [Label.cluster: configuration.cluster.rawValue, Label.node: configuration.node.rawValue]
    recipe.limits = request.limits
    recipe.pidsLimit = 64
    tools.withLockedValue { _ = $0.insert(id) }
    let result: Result<Value, any Error>
    do {
      try await containerStore.create(recipe)
      _ = try await containerStore.start(id)
      result = .success(try await body(ToolContainer(id: id, containers: containerStore)))
    } catch { result = .failure(error) }
    defer { tools.withLockedValue { _ = $0.remove(id) } }
    // In a task of its own, so that a cancellation does not skip it.
    try await Task { _ = try await containerStore.delete(id) }.value
    return try result.get()
  }

  /// Without the image of that digest, takes the one of that name, as the service itself would on this node.
  private func image(for request: ToolContainer.Request) async throws -> PreparedImage {
    for digest in [request.imageDigest, ""] {
      do { return try await images.ensure(request.image, digest: digest, mayPull: false) } catch
        where !isAbsence(error)
      {
        try Task.checkCancellation()
      }
    }
    throw WarrenError(.notFound, "the standby's node lacks the image \(request.image); see: warren image list")
  }

  func isTool(_ id: String) -> Bool { tools.withLockedValue { $0.contains(id) } }
}
