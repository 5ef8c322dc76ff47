package import ClusterModel
import Glibc

/// A file that only its owner may read, and that is replaced atomically.
package struct PrivateFile: Sendable {
  package let path: String
  /// The size limit in bytes, far above the size of Warren's key and credential files.
  private static let largest = 1 << 20

  package init(_ path: String) { self.path = path }

  /// The file's content; nil if it does not exist. If other users have access to the file, its mode is reset to 0600.
  package func read() throws(WarrenError) -> [UInt8]? {
    let file = open(path, O_RDONLY | O_CLOEXEC)
    guard file >= 0 else {
      // `ENOTDIR` means that the parent is a file. The code that creates the directory reports that error.
      if errno == ENOENT || errno == ENOTDIR { return nil }
      throw failure("read")
    }
    defer { close(file) }
    var info = stat()
    guard fstat(file, &info) == 0 else { throw failure("read") }
    guard info.st_mode & S_IFMT == S_IFREG, info.st_size <= Self.largest else {
      throw WarrenError(
        .failedPrecondition, "\(path) is not a file that warren wrote; move it away, or restore a copy of it")
    }
    if info.st_mode & 0o077 != 0, fchmod(file, 0o600) != 0 { throw failure("close to others") }
    var content = [UInt8](repeating: 0, count: Int(info.st_size))
    var done = 0
    while done < content.count {
      let count = content.withUnsafeMutableBytes { Glibc.read(file, $0.baseAddress.map { $0 + done }, $0.count - done) }
      guard count >= 0 else { throw failure("read") }
      if count == 0 { break }
      done += count
    }
    return Array(content.prefix(done))
  }

  /// Removes the file if it exists, and syncs the directory so that a power cut cannot bring it back.
  package func remove() { if unlink(path) == 0 { try? syncDirectory() } }

  /// Replaces the file atomically and durably. Creates its directory with mode 0700 if that is missing.
  package func write(_ bytes: [UInt8]) throws(WarrenError) {
    if mkdir(directory, 0o700) != 0, errno != EEXIST { throw failure("write") }
    let temporary = "\(path).new"
    unlink(temporary)
    let file = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0o600)
    guard file >= 0 else { throw failure("write") }
    var done = 0
    while done < bytes.count {
      let count = bytes[done...].withUnsafeBytes { Glibc.write(file, $0.baseAddress, $0.count) }
      if count <= 0 { break }
      done += count
    }
    guard done == bytes.count, fchmod(file, 0o600) == 0, fsync(file) == 0, rename(temporary, path) == 0 else {
      let failure = failure("write")
      close(file)
      unlink(temporary)
      throw failure
    }
    close(file)
    try syncDirectory()
  }

  private var directory: String { path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "." }

  private func syncDirectory() throws(WarrenError) {
    let parent = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard parent >= 0 else { throw failure("write") }
    defer { close(parent) }
    guard fsync(parent) == 0 else { throw failure("write") }
  }

  private func failure(_ verb: String) -> WarrenError {
    let (code, advice): (WarrenError.Code, String) =
      switch errno {
      case EACCES, EPERM: (.permissionDenied, "run as root")
      case ENOSPC, EDQUOT: (.resourceExhausted, "free some space")
      default: (.failedPrecondition, "check the path and the disk")
      }
    return WarrenError(code, "cannot \(verb) \(path); \(String(cString: strerror(errno))); \(advice)")
  }
}
