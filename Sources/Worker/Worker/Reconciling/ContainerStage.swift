/// A step in the life of a container, between `prepare` and `release`.
package enum ContainerStage: Sendable {
  /// Its process is being started at this moment, and will serve at once. Skipped by one that must first become ready.
  case starting
  /// It runs and takes new connections.
  case serving
  /// It is not ready, is a standby, or has exited.
  case notServing
  /// It is about to get its stop signal.
  case stopping
  /// It is about to be deleted. It may never have existed.
  case removing
}
