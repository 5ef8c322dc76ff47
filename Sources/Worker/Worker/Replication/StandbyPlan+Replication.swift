import ClusterModel
import VolumeStorage

extension StandbyPlan {
  var dataIDs: Set<String> { Set(volumes.map(\.dataID)) }

  /// Identifies the replica that the primary sends to. It changes with the epoch, the standby's node or the members.
  var replicaName: String { "\(epoch) \(standbyNode ?? "") \(dataIDs.sorted().joined(separator: " "))" }

  /// For each data id, where the standby node may still have an old copy from before the primary changed. Starting from
  /// that copy, rsync sends only the differences.
  var seeds: [String: ReplicaSeed] {
    volumes.reduce(into: [:]) { seeds, volume in
      guard let former = group.formerMembers[volume.id] else { return }
      seeds[volume.dataID] = ReplicaSeed(dataID: former, hostPath: standbyNode.flatMap(volume.formerPath))
    }
  }

  /// Whether this plan differs from `old` in a way that requires an immediate transfer.
  func needsCopy(after old: StandbyPlan) -> Bool {
    policy != old.policy || volumes.map(\.hasData) != old.volumes.map(\.hasData)
  }

  /// Describes a copy that was made under this plan.
  /// - Parameter sizes: by data id.
  func contents(sizes: [String: Int64], identities: [String: String] = [:], isFenced: Bool = false) -> ReplicaContents {
    var contents = ReplicaContents(epoch: epoch, generation: generation)
    contents.isFenced = isFenced
    contents.isTemporary = isTemporary
    for volume in volumes {
      let baseName = volume.hostPath?.split(separator: "/").last.map(String.init) ?? "data"
      contents.members[volume.dataID] = .init(name: volume.name, baseName: baseName, sizeBytes: sizes[volume.dataID])
      contents.members[volume.dataID]?.identity = identities[volume.dataID]
    }
    return contents
  }

  /// Whether the copy is of this epoch, and of exactly this plan's data.
  func describes(_ contents: ReplicaContents) -> Bool {
    contents.epoch == epoch && Set(contents.members.keys) == dataIDs
  }

  /// Whether a transfer that began under the `old` plan may continue under this plan.
  func continues(_ old: StandbyPlan) -> Bool {
    epoch == old.epoch && generation == old.generation && dataIDs == old.dataIDs && isPromoting == old.isPromoting
  }
}
