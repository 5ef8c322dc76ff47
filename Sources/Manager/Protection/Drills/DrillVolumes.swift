import ClusterModel
import DataRules

/// The scratch volumes that stand for a stack's data in the copy of a drill or a rehearsal.
struct DrillVolumes: Sendable {
  struct Volume: Sendable {
    /// The name of the production volume or path that this scratch volume replaces in the copy.
    let source: String
    var record: ClusterVolume
    /// In a drill, the snapshot to restore into the volume. If this and `original` are nil, the volume starts empty.
    let snapshot: BackupSnapshot?
    /// The live data that is copied into the volume in a rehearsal.
    let original: ClusterVolume?
    /// The name of the file or directory in the volume that holds the data; empty if the data is at the volume's root.
    let fileName: String
    /// Whether the original data is mounted through an overlay that receives all writes, instead of being copied.
    var isOverlay = false
    /// The files to change once the volume has its data, each with the place of its mount in the volume.
    var changes: [(subpath: String, change: MountChange)] = []
  }

  private(set) var all: [Volume] = []
  private(set) var snapshots: [VolumeID: BackupSnapshot] = [:]
  /// The stack name of the copy.
  private let name: String
  private let isRehearsal: Bool
  /// In a drill, the volumes and paths that should have a backup. In a rehearsal, the volumes and paths to copy.
  private let covered: [ClusterVolume]
  /// The members of `covered` that a rehearsal mounts through an overlay instead of copying them.
  private var overlaid: Set<VolumeID> = []

  var labels: [String: String] { [ServiceSpec.stackLabel: name, Drill.label: name] }

  init(ofCopy name: String, restoring snapshots: [VolumeID: BackupSnapshot], covering covered: [ClusterVolume]) {
    self.name = name
    self.snapshots = snapshots
    self.covered = covered
    isRehearsal = false
  }

  init(ofCopy name: String, cloning covered: [ClusterVolume], overlaying overlaid: Set<VolumeID>) {
    self.name = name
    self.covered = covered
    self.overlaid = overlaid
    isRehearsal = true
  }

  mutating func addAnonymous(_ data: MountedData, for service: DrillPlan.Service) {
    let name = volume(for: data.record.backupName, on: service.node, from: nil, original: data.record)
    guard let index = all.firstIndex(where: { $0.record.name == name }) else { return }
    all[index].record.owner = .init(
      serviceID: service.id, serviceName: service.spec.name, slot: 1, target: data.target)
    all[index].record.addUser(.init(service.spec))
  }

  /// Returns the stand-in for a mount whose files change. It gets a copy even if it is read-only.
  mutating func copyOf(
    _ mount: Mount, of record: ClusterVolume?, at path: String?, with change: MountChange, on node: NodeID
  ) throws -> Mount {
    let saved = savedRecord(for: record, path: path, on: node)
    let unsaved = path.map { ClusterVolume(id: .random(), path: $0, on: node) } ?? record
    let data = saved ?? unsaved ?? ClusterVolume(id: .random(), name: mount.source)
    let exists = path == nil ? saved != nil : !change.isNew || data.hostPath != path
    let copy = copyOf(mount, at: path, in: data, on: node, exists: exists)
    guard let index = all.firstIndex(where: { $0.record.name == copy.source }), !all[index].isOverlay else {
      throw WarrenError(
        .failedPrecondition,
        "\(change.service) cannot be rehearsed, because files change in \(data.backupName), which is not copied; "
          + "the stack is unchanged")
    }
    all[index].record.hasData = true
    all[index].changes.append((copy.subpath, change))
    return copy
  }

  /// Returns the mount of the scratch volume that stands for `data`, which contains the mount's files.
  mutating func copyOf(
    _ mount: Mount, at path: String?, in data: ClusterVolume, on node: NodeID, exists: Bool = true
  ) -> Mount {
    var copy = Mount(kind: .volume, target: mount.target, readOnly: mount.readOnly)
    copy.noCopy = mount.noCopy || mount.kind == .bind
    let fileName = data.hostPath == nil ? "" : "files"
    let inner = data.hostPath.flatMap { path?.dropFirst($0.count) } ?? ""
    copy.source = volume(
      for: data.backupName, on: node, from: snapshots[data.id], original: isRehearsal && exists ? data : nil,
      as: fileName)
    copy.subpath = [fileName + inner, mount.subpath].filter { !$0.isEmpty }.joined(separator: "/")
    return copy
  }

  /// Returns the volume or path whose backup contains a mount's files. For nested paths, that is the outermost one.
  func savedRecord(for record: ClusterVolume?, path: String?, on node: NodeID) -> ClusterVolume? {
    guard let path else { return covered.first { $0.id == record?.id } }
    let around = covered.filter { $0.nodeID == node && $0.hostPath.map(path.isWithin) == true }
    // Prefer a copied directory to an overlay. An overlay is not a point-in-time view, which a database needs even if
    // it lies inside an overlaid directory such as a media library.
    let copied = around.filter { !overlaid.contains($0.id) }
    return (copied.isEmpty ? around : copied).min {
      ($0.hostPath?.count ?? 0, $0.id) < ($1.hostPath?.count ?? 0, $1.id)
    }
  }

  /// - Returns: the name of the scratch volume.
  mutating func volume(
    for source: String, on node: NodeID, from snapshot: BackupSnapshot?, original: ClusterVolume? = nil,
    as fileName: String = ""
  ) -> String {
    if let known = all.first(where: { $0.source == source && $0.record.nodeID == node }) {
      return known.record.name
    }
    var record = ClusterVolume(id: .random(), name: "\(name)_\(all.count + 1)")
    record.labels = labels
    record.nodeID = node
    record.hasData = snapshot != nil || original != nil
    record.backup = BackupPolicy(.off)
    var volume = Volume(source: source, record: record, snapshot: snapshot, original: original, fileName: fileName)
    volume.isOverlay = original.map { overlaid.contains($0.id) } ?? false
    all.append(volume)
    return record.name
  }
}
