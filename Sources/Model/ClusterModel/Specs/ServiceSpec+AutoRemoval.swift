extension ServiceSpec {
  /// Marks a service of `docker run --rm -d`, which the leader deletes once its container has exited.
  package static let autoRemoveLabel = "io.warren.auto-remove"

  /// The label has no effect in a stack, whose file decides which services exist.
  package var isRemovedOnExit: Bool { labels[Self.autoRemoveLabel] != nil && stack == nil }
}
