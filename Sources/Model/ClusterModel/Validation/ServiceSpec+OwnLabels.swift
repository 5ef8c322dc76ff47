extension ServiceSpec {
  /// The prefix of Warren's own labels.
  package static let ownLabelPrefix = "io.warren."

  /// Refuses a container label that nodes take for Warren's own: that of another stack, or of a drill.
  /// - Parameter previous: the container's labels until now, which may stay.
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
