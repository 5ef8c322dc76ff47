import CLinux
import Glibc

/// Allocates disk blocks ahead of their use.
///
/// The blocks are reserved inside the file that will be written. A separate spare file would not help: as soon as it
/// was deleted, the container that filled the disk would take the space. Reserving does not work on copy-on-write file
/// systems such as Btrfs and ZFS.
package enum Allocation {
  /// A disk that cannot take a new file of this size counts as full.
  private static let probeBytes: Int64 = 1 << 20
  /// A disk with less free space than this is nearly full. Blocks that are freed then may not be available again.
  private static let scarceBytes: Int64 = 64 << 20
  private static let scarceInodes: UInt64 = 256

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

  /// Allocates the first `bytes` of an existing file, without changing its size or content. Does nothing if that much
  /// is already allocated, or if the disk has no room.
  ///
  /// This process must hold no POSIX lock on the file: the call opens and closes the file, which releases such locks.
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
