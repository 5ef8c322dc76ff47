import FileCopy
import Glibc
import SystemPackage

/// The bytes and inodes available for copies on a file system, after a reserve for the services on the same disk.
struct CopyRoom {
  let bytes: Int
  let files: Int
  private let freeBytes: Int
  private let totalBytes: Int

  init(on descriptor: Int32) throws {
    var status = statvfs()
    try Errno.check(fstatvfs(descriptor, &status))
    totalBytes = Int(clamping: status.f_blocks &* status.f_frsize)
    freeBytes = Int(clamping: status.f_bavail &* status.f_frsize)
    bytes = max(freeBytes - min(totalBytes / 20, 1 << 30), 0)
    // btrfs does not count inodes.
    files = status.f_files == 0 ? .max : max(Int(clamping: status.f_favail) - Int(status.f_files / 50), 0)
  }

  init(in directory: String) throws {
    let opened = try FileDescriptor.open(directory, .readOnly, options: .closeOnExec)
    self = try opened.closeAfter { try CopyRoom(on: opened.rawValue) }
  }

  /// The bytes available for a copy of `size` bytes that stays on the disk to update a standby. Such a copy must leave
  /// `size` bytes free. That margin is capped at the threshold of `DiskSpace.isLow`.
  func bytes(besideKeptCopyOf size: Int) -> Int {
    min(bytes, max(freeBytes - min(size, totalBytes / 100 * 15, 10 << 30), 0))
  }

  func requireReserve() throws {
    if bytes == 0 || files == 0 { throw Errno.noSpace }
  }
}
