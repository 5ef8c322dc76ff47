extension ServiceSpec {
  /// The prefix of Warren's own labels.
  package static let ownLabelPrefix = "io.warren."

  /// Rejects container labels that are reserved for Warren. A node would trust such a label, and could mistake the
  /// container for part of another stack or of a restore drill.
  /// - Parameter previous: the container's existing labels, which are allowed to stay.
  package func refuseOwnContainerLabels(besides previous: [String: String] = [:]) throws(WarrenError) {
    for (key, value) in task.container.labels.sorted(by: <) where previous[key] != value {
      if key == Self.stackLabel, value == labels[key] { continue }
      if key == Self.containerNameLabel { continue }
      guard key == Self.stackLabel || key.hasPrefix(Self.ownLabelPrefix) else { continue }
      throw .invalid(
        "a container of service \(name) cannot have the label \(key.quoted)", "Warren sets that itself", "leave it out")
    }
  }
}
