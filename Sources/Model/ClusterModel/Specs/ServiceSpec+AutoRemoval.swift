extension ServiceSpec {
  /// The label on a service created by `docker run --rm -d`. The leader deletes the service once its container exits.
  package static let autoRemoveLabel = "io.warren.auto-remove"

  /// Whether the service is deleted when its container exits. The label is ignored in a stack, because there the
  /// Compose file decides which services exist.
  package var isRemovedOnExit: Bool { labels[Self.autoRemoveLabel] != nil && stack == nil }
}
