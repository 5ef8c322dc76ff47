package import ClusterModel
import Foundation
import SystemPackage

/// A scratch volume that is an overlay on other data, so writes leave that data unchanged. The overlay uses `ID/upper/`
/// and `ID/work/`. https://docs.kernel.org/filesystems/overlayfs.html
extension VolumeDirectories {
  /// Mounts an overlay of the directory `original`, which lasts until the volume is deleted or the machine restarts.
  package func makeOverlay(_ clone: DataClone, of original: OriginalData) async throws {
    let id = clone.target.dataID
    let home = try path(id)
    let point = FilePath(try data(id)).appending(FilePath(clone.fileName).lastComponent?.string ?? "").string
    try await make(id, name: clone.target.name)
    await update(id) { $0 = StoredRecord(clone.target) }
    do {
      try await onOwnThread {
        for directory in ["\(home)/upper", "\(home)/work", point] { try createDirectories(directory, mode: 0o700) }
        // The overlay's root directory takes its owner and mode from the upper directory.
        try StagedPath.copyAttributes(of: original.path, to: "\(home)/upper")
        // Mount by descriptor, so that a container cannot swap the original for a symlink and paths need no escaping.
        let lower = try original.open()
        let own = try OriginalData(ownPath: home, name: clone.target.name).open()
        let beside = "/proc/self/fd/\(own.descriptor)"
        let options = "lowerdir=/proc/self/fd/\(lower.descriptor),upperdir=\(beside)/upper,workdir=\(beside)/work"
        try withExtendedLifetime((lower, own)) {
          _ = try checked(options.withCString { mount("overlay", point, "overlay", UInt(MS_NODEV), $0) })
        }
      }
    } catch {
      throw WarrenError(.failedPrecondition, "cannot put an overlay on \(original.name); \(error); see: dmesg")
    }
  }

  /// Unmounts a volume's overlay, if it has one.
  func unmountOverlay(of id: String) throws {
    guard let home = OriginalData.realPath(try path(id)), fileType(of: "\(home)/upper") != nil else { return }
    for point in try MountTable.current().mountPoints where point.isWithin(home) { umount2(point, Int32(MNT_DETACH)) }
  }
}
