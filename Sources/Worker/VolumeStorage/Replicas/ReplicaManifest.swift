import ClusterModel
import Foundation

/// A JSON file that records which of a replica's two directory trees hold a complete copy. A change to the replica
/// takes effect when this file is replaced.
struct ReplicaManifest: Codable, Equatable, Sendable {
  enum Tree: String, Codable, CaseIterable {
    /// The tree that rsync or a standby server writes to.
    case incoming
    /// A local copy of `incoming`. The spare stays complete while a transfer modifies `incoming`.
    case spare
  }

  struct Copy: Codable, Equatable, Sendable {
    var contents: ReplicaContents
    /// The trees that hold the whole copy.
    var trees: [Tree]
    /// The data ids of those group members that are regular files rather than directories.
    var files: Set<String>
    var confirmedAt: NodeTime
    /// Only in a manifest of 0.8.0.
    var wal: ReceivedWAL?
    /// Whether the copy is the tree of a present or former standby server.
    var hasStreamed: Bool?
    /// The time of the different, sound copy that was kept when this one was made.
    var soundAt: NodeTime?

    /// The copy as the spare tree holds it once the next one is complete.
    var inSpare: Copy? {
      trees.contains(.spare) ? Copy(contents: contents, trees: [.spare], files: files, confirmedAt: confirmedAt) : nil
    }

    func replica(at now: NodeTime) -> Replica {
      var replica = Replica(epoch: contents.epoch, generation: contents.generation)
      replica.isFenced = contents.isFenced
      replica.dataIDs = Set(contents.members.keys)
      replica.fileDataIDs = files
      replica.sizeBytes = contents.members.values.compactMap(\.sizeBytes).reduce(0, &+)
      replica.confirmedAt = confirmedAt.date
      replica.age = now.elapsed(since: confirmedAt)
      replica.isAgeEstimated = now.boot != confirmedAt.boot
      replica.soundAt = soundAt?.date
      return replica
    }
  }

  struct Target: Codable, Equatable, Sendable {
    var dataID: String
    /// The new volume's record. If `deletedAt` is set, the volume goes to the trash.
    var record: StoredRecord
  }

  /// Members of the previous copy that are still in the `spare` tree, and must be moved to the trash.
  struct Replaced: Codable, Equatable, Sendable {
    var copy: Copy
    var targets: [String: Target]
  }

  private static let currentVersion = 1

  private(set) var version = currentVersion
  /// Identifies the last finished transfer into `incoming`. See `SentIndex`.
  var token: UInt64?
  var copy: Copy?
  /// Nil in a manifest of 0.8.0.
  var sound: SoundCopy<Copy>?
  var server: ReplicaServer?
  var replaced: Replaced?
  /// The volume that each group member becomes, keyed by its data id on the primary. Nil until a promotion has begun.
  var targets: [String: Target]?

  /// Maps each data id on the primary to the new data id on this node. Omits data that goes to the trash.
  var promotedIDs: [String: String] { targets?.filter { $0.value.record.deletedAt == nil }.mapValues(\.dataID) ?? [:] }

  /// Stops counting `incoming` as complete. What the spare tree holds is then the copy.
  mutating func dropIncoming() {
    copy?.trees.removeAll { $0 == .incoming }
    if copy?.trees.isEmpty == true { copy = sound?.kept }
  }

  /// Nil when the file is missing, damaged or of an unknown version.
  static func read(_ file: String) -> ReplicaManifest? {
    let manifest = decoded(fromFile: file)
    return manifest?.version == currentVersion ? manifest : nil
  }

  /// Writes the manifest, and blocks until it is on the disk.
  func write(to file: String) throws { try replaceFile(file, with: JSONEncoder().encode(self)) }
}

extension ReplicaManifest.Target {
  init(_ volume: VolumeCopy) { self.init(dataID: volume.dataID, record: StoredRecord(volume)) }
}
