import FileCopy
import Glibc
import SystemPackage

/// What copies may take of a file system. They leave a reserve, because services write to the same disk.
struct CopyRoom {
  let bytes: Int
  let files: Int

  init(on descriptor: Int32) throws {
    var status = statvfs()
    try Errno.check(fstatvfs(descriptor, &status))
    let reserve = min(Int(clamping: status.f_blocks &* status.f_frsize) / 20, 1 << 30)
    bytes = max(Int(clamping: status.f_bavail &* status.f_frsize) - reserve, 0)
    // btrfs does not count inodes.
    files = status.f_files == 0 ? .max : max(Int(clamping: status.f_favail) - Int(status.f_files / 50), 0)
  }

  init(in directory: String) throws {
    let opened = try FileDescriptor.open(directory, .readOnly, options: .closeOnExec)
    self = try opened.closeAfter { try CopyRoom(on: opened.rawValue) }
  }

  func requireReserve() throws {
    if bytes == 0 || files == 0 { throw Errno.noSpace }
  }
}
