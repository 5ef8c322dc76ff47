private let volumePrefix = "volume/"

extension VolumeBinding {
  /// The id of the secret that delivers the volume's options, including their credentials, to a node.
  package var credentialsID: SecretValue.ID { SecretValue.ID("\(volumePrefix)\(volumeID)") }
}

extension Identifier<SecretValue> {
  /// The volume whose credentials this secret id refers to (see `credentialsID`). Nil for an ordinary secret.
  package var volumeID: VolumeID? {
    rawValue.hasPrefix(volumePrefix) ? VolumeID(String(rawValue.dropFirst(volumePrefix.count))) : nil
  }
}

extension ClusterTask {
  package var sealedVolumes: [VolumeBinding] { volumes.filter(\.isSealed) }
  package var hasClearCredentials: Bool { volumes.contains { !$0.isSealed && $0.options.hasClearCredentials } }

  /// Removes the clear-text credentials from the task's bindings, and marks those bindings as sealed.
  package mutating func removeCredentials() {
    for index in volumes.indices where volumes[index].options.hasClearCredentials {
      volumes[index].options = volumes[index].options.withoutPasswords
      volumes[index].isSealed = true
    }
  }

  /// Copies the volume options from `assigned`, the managers' current version of this task. The managers may have
  /// encrypted the credentials in those options since they first assigned the task.
  /// - Returns: whether any option changed.
  package mutating func takeVolumeOptions(from assigned: ClusterTask) -> Bool {
    let old = volumes
    for index in volumes.indices {
      guard let binding = assigned.volumes.first(where: { $0.volumeID == old[index].volumeID }) else { continue }
      volumes[index].options = binding.options
      volumes[index].isSealed = binding.isSealed
    }
    return volumes != old
  }
}
