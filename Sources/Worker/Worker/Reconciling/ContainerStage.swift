/// A step in the life of a container, between `prepare` and `release`.
package enum ContainerStage: Sendable {
  /// The process is starting, and will serve at once. Containers that must first pass a readiness check skip this.
  case starting
  /// The container runs and takes new connections.
  case serving
  /// The container is not ready, is held out of service (`ClusterTask.isStandby`), or has exited.
  case notServing
  /// The container is about to get its stop signal.
  case stopping
  /// The container is about to be deleted. Its creation may have failed, so it may not exist.
  case removing
}
