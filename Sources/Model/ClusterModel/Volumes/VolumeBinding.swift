/// One volume or path of a placed task, with everything that its node needs to mount it when no manager is reachable.
package struct VolumeBinding: Hashable, Sendable {
  package var target: String
  package var volumeID: VolumeID
  package var name: String
  package var dataID: String
  package var options: VolumeOptions
  /// Whether the node may create the volume's directory.
  package var isNew: Bool
  /// Whether the binding pins the task's slot to this node.
  package var pins: Bool
  package var isAnonymous: Bool
  /// The host path, if the record is a path. Empty for a volume.
  package var path: String
  /// When the task was placed, by the leader's clock. The node stores this time beside the data, so that the newest
  /// copy can be identified after a restore.
  package var boundAt: Timestamp?
  /// What the node records beside the data about this mount. Nil for a read-only path and a new anonymous volume.
  package var note: KeyNote?
  /// Whether the node creates a missing subpath. True for data that comes from a relative path in a Compose file.
  package var createsSubpath: Bool
  /// Whether the credentials in `options` are masked. If so, the node receives them in the secret `credentialsID`.
  package var isSealed: Bool
  /// For a path on a shared file system, the mount that has to hold it before the task starts.
  package var mount: NodeMount?
  /// Whether the task may run on any node that has that file system.
  package var isSpread = false

  package init(_ volume: ClusterVolume, at target: String, pins: Bool) {
    (self.target, volumeID, name, dataID, options) = (target, volume.id, volume.name, volume.dataID, volume.options)
    (isNew, self.pins, isAnonymous) = (!volume.hasData, pins, volume.owner != nil)
    path = volume.path
    boundAt = volume.usedAt
    createsSubpath = volume.origin != nil
    isSealed = !volume.options.sealed.isEmpty
    // Drop the encrypted credentials, because a finished task stays in the history after its volume is deleted.
    options.sealed = []
  }
}

extension ClusterTask {
  package func isSpread(at target: String) -> Bool { (volumes + paths).contains { $0.isSpread && $0.target == target } }

  /// Returns a new anonymous volume for the container path `target`. The result is deterministic, so the node and the
  /// managers compute the same record, and the node does not have to wait for a manager.
  package func newAnonymousVolume(at target: String) -> ClusterVolume {
    // FNV-1a.
    let hash = String(
      target.utf8.reduce(UInt64(0xcbf2_9ce4_8422_2325)) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }, radix: 36)
    var volume = ClusterVolume(
      id: VolumeID("\(id)-\(hash)"), name: "\(displayName)-\(id.rawValue.prefix(6))\(hash.suffix(6))")
    volume.nodeID = nodeID
    volume.owner = .init(serviceID: serviceID, serviceName: volumeOwnerName, slot: slot, target: target)
    if let run, isOneOff { volume.disposal = run.isRemovedAfterwards ? .delete : .trash }
    volume.usedAt = meta.createdAt
    return volume
  }

  /// Whether the task mounts the directory named `data`, or could create it for a new anonymous volume.
  package func uses(data: String) -> Bool { volumes.contains { $0.dataID == data } || data.hasPrefix("\(id)-") }

  /// The bindings of all volumes to mount, including new anonymous ones.
  /// - Parameter imageVolumes: the image's `VOLUME` paths.
  package func allVolumes(imageVolumes: [String]) -> [VolumeBinding] {
    volumes.filter { !$0.isAnonymous }
      + spec.container.anonymousPaths(imageVolumes: imageVolumes).map { path in
        volumes.first { $0.isAnonymous && $0.target == path }
          ?? VolumeBinding(newAnonymousVolume(at: path), at: path, pins: false)
      }
  }
}

extension TaskSpec {
  package var pinsSlots: Bool { pin || container.mounts.contains { $0.createsSource && !$0.readOnly } }
  package var namedVolumes: [Mount] { container.mounts.filter { $0.kind == .volume && !$0.source.isEmpty } }
  package var writableBinds: [Mount] { container.mounts.filter { $0.kind == .bind && !$0.readOnly } }
}

extension ContainerSpec {
  package static let mostAnonymousVolumes = 64

  /// Whether `path` is at or below the target of a mount that is not an anonymous volume. False if the spec explicitly
  /// asks for an anonymous volume at `path`, as with `/code/node_modules` below `.:/code`.
  package func covers(_ path: String) -> Bool {
    if mount(at: path)?.isAnonymousVolume == true { return false }
    return mounts.contains { !$0.isAnonymousVolume && "\(path)/".hasPrefix("\($0.target.normalisedPath)/") }
  }

  fileprivate func anonymousPaths(imageVolumes: [String]) -> [String] {
    let declared = imageVolumes.map { "/\($0)" }.filter(\.isCleanAbsolutePath).map(\.normalisedPath).filter {
      $0 != "/" && !covers($0)
    }
    let asked = mounts.filter(\.isAnonymousVolume).map(\.target.normalisedPath)
    return Set(asked + declared).sorted()
  }

  package func mount(at path: String) -> Mount? { mounts.first { $0.target.normalisedPath == path.normalisedPath } }
}

extension Mount {
  package var isAnonymousVolume: Bool { kind == .volume && source.isEmpty }
}
