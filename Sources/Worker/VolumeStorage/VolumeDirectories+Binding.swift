import ClusterModel

extension VolumeDirectories {
  /// Creates a volume's directory on its first use, and records the task's use in `record.json`.
  /// - Throws: `dataLoss` if the volume has held data before, but its directory is missing.
  func provide(_ binding: VolumeBinding, for task: ClusterTask) async throws {
    if !exists(binding.dataID) {
      try requireUnused(binding, by: task)
      try await make(binding.dataID, name: binding.name)
    }
    await update(binding.dataID) { record in
      record.name = binding.name
      record.noteUse(by: binding)
      record.owner =
        binding.isAnonymous
        ? .init(
          serviceID: task.serviceID.rawValue, serviceName: task.volumeOwnerName, slot: task.slot,
          target: binding.target)
        : nil
    }
  }

  private func requireUnused(_ binding: VolumeBinding, by task: ClusterTask) throws(WarrenError) {
    if trash.contains(binding.dataID) {
      throw WarrenError(
        .dataLoss,
        "the data of volume \(binding.name) is in this node's trash; "
          + "'warren volume undelete \(binding.dataID)' brings it back")
    }
    // An anonymous volume counts as lost only if this task has mounted it before. A restart may pull a newer image that
    // declares a different `VOLUME`, which never had data.
    let wasMounted =
      task.status.hasMountedVolumes && (!binding.isAnonymous || task.status.anonymousVolumes.contains(binding.target))
    if binding.isNew, !wasMounted { return }
    if binding.isAnonymous {
      throw WarrenError(
        .dataLoss,
        "the anonymous volume at \(binding.target) had data and is missing from \(root); its disk may not be mounted; "
          + "mount it, or start with an empty one: warren service update \(task.serviceName) --renew-anonymous-volumes")
    }
    throw WarrenError(
      .dataLoss,
      "the data of volume \(binding.name) is not on this node; if 'warren volume list' shows it as unknown, adopt it; "
        + "'warren volume release \(binding.name)' starts without it")
  }
}
