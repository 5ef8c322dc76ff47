import CLinux
import Glibc

/// Allocates disk blocks ahead of their use.
///
/// Deleting a spare file does not help on a full disk, because the container that filled the disk takes the released
/// space. So the reserved blocks must belong to the file that will be written. This does not work on copy-on-write file
/// systems such as Btrfs and ZFS.
package enum Allocation {
  /// A disk that cannot take a new file of this size counts as full.
  private static let probeBytes: Int64 = 1 << 20
  /// Below this much free space, a disk counts as nearly full: released blocks may be impossible to allocate again.
  private static let scarceBytes: Int64 = 64 << 20
  private static let scarceInodes: UInt64 = 256

  /// Whether the disk of `path` is close to full.
  package static func isScarce(at path: String) -> Bool {
    var status = statvfs()
    guard statvfs(path, &status) == 0 else { return false }
    let lacksInodes = status.f_files > 0 && status.f_favail < scarceInodes
    return lacksInodes || Int64(clamping: status.f_bavail) * Int64(status.f_frsize) < scarceBytes
  }

  /// Whether `directory` is too full for this process to create a file. It tries an allocation, because free block
  /// counts mislead: ext4 reserves some blocks for root, and others that not even root may use.
  package static func isFull(at directory: String) -> Bool {
    guard isScarce(at: directory) else { return false }
    return [ENOSPC, EDQUOT].contains(clinux_probe_allocation(directory, probeBytes))
  }

  /// Whether `bytes` can be reserved without filling the disk of `path`.
  static func hasRoom(for bytes: Int64, at path: String) -> Bool {
    var status = statvfs()
    guard statvfs(path, &status) == 0 else { return false }
    return Int64(clamping: status.f_bavail) * Int64(status.f_frsize) >= bytes + 8 * probeBytes
  }

  /// Allocates the first `bytes` of an existing file, without changing its size or content. Does nothing if the file
  /// has that many blocks, or if the disk has no room.
  ///
  /// This process must hold no POSIX lock on the file, because closing any descriptor of a file releases its locks.
  package static func reserve(_ bytes: Int64, in file: String) {
    var status = stat()
    guard stat(file, &status) == 0 else { return }
    let missing = bytes - Int64(status.st_blocks) * 512
    if missing > 0, hasRoom(for: missing, at: file) { clinux_preallocate(file, bytes) }
  }

  /// Returns the file's size, or zero if it does not exist.
  package static func size(of file: String) -> Int64 {
    var status = stat()
    return stat(file, &status) == 0 ? Int64(status.st_size) : 0
  }
}
