/// One volume or path of a placed task, with all that its node needs to mount it when no manager is in reach.
package struct VolumeBinding: Hashable, Sendable {
  package var target: String
  package var volumeID: VolumeID
  package var name: String
  package var dataID: String
  package var options: VolumeOptions
  /// Its directory may be made.
  package var isNew: Bool
  /// The task can run on this node only.
  package var pins: Bool
  package var isAnonymous: Bool
  /// Of a path's record.
  package var path: String
  /// By the leader's clock. The node notes it beside the data, which tells the newest copy after a restore.
  package var boundAt: Timestamp?
  /// A missing subpath is made, as the directory of a relative path would be.
  package var createsSubpath: Bool
  /// `options` hides the credentials. The node gets them as the secret `credentialsID`.
  package var isSealed: Bool

  package init(_ volume: ClusterVolume, at target: String, pins: Bool) {
    (self.target, volumeID, name, dataID, options) = (target, volume.id, volume.name, volume.dataID, volume.options)
    (isNew, self.pins, isAnonymous) = (!volume.hasData, pins, volume.owner != nil)
    path = volume.path
    boundAt = volume.usedAt
    createsSubpath = volume.origin != nil
    isSealed = !volume.options.sealed.isEmpty
    // A task in the history outlives its volume, and must not keep the credentials.
    options.sealed = []
  }
}

extension ClusterTask {
  /// Whether its slot's data keeps it on its node, also when that is down or drains.
  package var isPinned: Bool { slot > 0 && (spec.pinsSlots || (volumes + paths).contains(where: \.pins)) }

  /// Its data that only the loss of its node leaves behind. A drain does not.
  package var unpinnedData: [VolumeBinding] {
    guard slot > 0, run == nil else { return [] }
    let unbound = status.anonymousVolumes.filter { path in !volumes.contains { $0.target == path } }
    return volumes.filter(\.isAnonymous) + paths.filter { spec.writtenPaths.contains($0.path) }
      + unbound.map { VolumeBinding(newAnonymousVolume(at: $0), at: $0, pins: false) }
  }

  package var staysDuringDrain: Bool { isPinned || !unpinnedData.isEmpty }

  /// The anonymous volume for a path that has no binding. The node and the managers derive the same one, so the node
  /// need not wait for them.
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

  /// Whether its container has, or may have, this directory.
  package func uses(data: String) -> Bool { volumes.contains { $0.dataID == data } || data.hasPrefix("\(id)-") }

  /// - Parameter imageVolumes: the image's `VOLUME`s.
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

  /// Whether a mount other than an anonymous volume is at this path or above it. One that is asked for below another
  /// mount is not covered, as in `.:/code` with `/code/node_modules`.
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
