extension ServiceSpec {
  /// The label on a service created by `docker run --rm`. The leader deletes the service once its container exits.
  package static let autoRemoveLabel = "io.warren.auto-remove"
  /// The label on a service without replicas that a foreground `docker run` created, only to hold its run.
  package static let oneOffLabel = "io.warren.one-off"
  /// The label on a stack's service that `compose run` has stored, and that no deploy has declared since.
  package static let undeployedLabel = "io.warren.undeployed"

  package var holdsOnlyRun: Bool { labels[Self.oneOffLabel] != nil && mode.replicas == 0 }

  /// The ports that no other service may publish. A service that only `run` has made claims none: its ports are checked
  /// when a run starts.
  package var claimedPorts: [PublishedPort] { holdsOnlyRun || labels[Self.undeployedLabel] != nil ? [] : task.ports }

  /// Whether the service is deleted when its container exits. The label is ignored in a stack, because there the
  /// Compose file decides which services exist.
  package var isRemovedOnExit: Bool { labels[Self.autoRemoveLabel] != nil && stack == nil }
}
