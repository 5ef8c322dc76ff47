package import ClusterModel
import Containerd
import NIOConcurrencyHelpers

/// Gets the images that tasks need.
extension ContainerdRuntime {
  package func image(
    for container: TaskContainer, login: RegistryLogin?, progress: @escaping @Sendable (String) -> Void
  ) async throws -> ContainerImage {
    let image = try await fetchImage(for: container, login: login, progress: progress)
    let recipe = baseRecipe(container, image)
    return ContainerImage(image) { path, body in
      let key = "\(image.digest) \(path)"
      if missingDirectories.withLockedValue({ $0.contains(key) }) { return try await body(nil) }
      try await containerStore.withImageDirectory(path, of: recipe) { directory in
        if directory == nil { missingDirectories.withLockedValue { $0 = $0.count < 1000 ? $0.union([key]) : [key] } }
        try await body(directory)
      }
    }
  }

  package func fetch(_ request: ImageRequest, for service: ServiceID, login: RegistryLogin?) async throws {
    let image = try await images.ensure(
      request.reference, digest: request.digest, refresh: request.pullPolicy == .always,
      mayPull: request.pullPolicy != .never, login: login, fromPeer: configuration.shareImage)
    prefetched.withLockedValue { $0[service] = (request.revision, image) }
  }

  package func loadedDigest(of image: String) async throws -> String? { try await images.loadedDigest(of: image) }

  /// Fetches the task's image. Only the first attempt asks the registry to resolve the tag, because a restart must not
  /// change the image.
  private func fetchImage(
    for container: TaskContainer, login: RegistryLogin?, progress: @escaping @Sendable (String) -> Void
  ) async throws -> PreparedImage {
    let task = container.task
    let name = task.spec.container.image
    let policy = task.spec.container.options.pullPolicy
    // After a fetch ahead of an update, the old task has stopped. Asking a slow registry again would add downtime.
    let early = takePrefetched(for: task)
    let lastRetry = NIOLockedValueBox("")
    let image = try await images.ensure(
      name, digest: task.status.imageDigest.isEmpty ? task.imageDigest : task.status.imageDigest,
      refresh: container.attempt == 0 && policy == .always && early == nil,
      mayPull: policy != .never, login: login
    ) { update in
      // Append the reason for the last retry to every later update too, so that the progress message stays stable.
      let reason = lastRetry.withLockedValue { reason in
        if update.isRetry { reason = "; \(update.message)" }
        return reason
      }
      progress("pulling \(name)\(reason)")
    } fromPeer: {
      try await configuration.shareImage($0)
    }
    if let problem = (early ?? image).refreshProblem {
      let kept = "\(name) (\(image.digest.prefix("sha256:".count + 12)))"
      configuration.warnings.add("\(TaskStatus.keptImagePrefix)\(kept), which may be old: \(problem)", to: task.id)
    }
    return image
  }

  private func takePrefetched(for task: ClusterTask) -> PreparedImage? {
    prefetched.withLockedValue {
      $0[task.serviceID]?.revision == task.revision ? $0.removeValue(forKey: task.serviceID)?.image : nil
    }
  }
}
