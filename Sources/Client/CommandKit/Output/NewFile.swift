package import ClusterModel
import Glibc
import Manifests
import NIOConcurrencyHelpers

/// Writes a file that appears under its name only once it is complete. The file is readable only by its owner, is on
/// disk when `finish` returns, and never replaces another file.
package final class NewFile: Sendable {
  private struct State {
    var descriptor: Int32
    var size = 0
  }

  /// The O_TMPFILE flag without its O_DIRECTORY bit. The Glibc module does not export O_TMPFILE.
  private static let nameless: Int32 = 0o20_000_000

  let path: String
  private let temporary: String
  private let openFiles: String
  private let state: NIOLockedValueBox<State>

  package var size: Int { state.withLockedValue { $0.size } }

  /// - Parameter openFiles: the directory in which the kernel lists this process's file descriptors.
  /// - Throws: `alreadyExists` if the path exists.
  package init(_ path: String, openFiles: String = "/proc/self/fd") throws(WarrenError) {
    self.path = path
    self.openFiles = openFiles
    temporary = "\(path).unfinished"
    var info = stat()
    if lstat(path, &info) == 0 { throw Self.taken(path) }
    // Remove any temporary file that a killed process has left.
    unlink(temporary)
    // Prefer an unnamed file (O_TMPFILE), which vanishes if this process dies, so no partial file with keys is left.
    // Not every file system supports unnamed files.
    var descriptor = open(ApplyFiles.directory(of: path), Self.nameless | O_DIRECTORY | O_WRONLY | O_CLOEXEC, 0o600)
    // Naming an O_TMPFILE file later requires /proc. If /proc is missing, use a named temporary file instead.
    if descriptor >= 0, access("\(openFiles)/\(descriptor)", F_OK) != 0 {
      Glibc.close(descriptor)
      descriptor = -1
    }
    if descriptor < 0 { descriptor = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0o600) }
    guard descriptor >= 0 else { throw Self.failure(temporary) }
    state = NIOLockedValueBox(State(descriptor: descriptor))
    fchmod(descriptor, 0o600)
  }

  package func write(_ bytes: [UInt8]) throws(WarrenError) {
    let isWritten = state.withLockedValue { state in
      var done = 0
      while done < bytes.count {
        let count = bytes[done...].withUnsafeBytes { Glibc.write(state.descriptor, $0.baseAddress, $0.count) }
        if count < 0, errno == EINTR { continue }
        guard count > 0 else { return false }
        done += count
      }
      state.size += done
      return true
    }
    if !isWritten { throw Self.failure(path) }
  }

  /// Syncs the file to disk and gives it its final name.
  package func finish() throws(WarrenError) {
    let descriptor = state.withLockedValue { $0.descriptor }
    guard fsync(descriptor) == 0 else { throw Self.failure(path) }
    if linkat(AT_FDCWD, "\(openFiles)/\(descriptor)", AT_FDCWD, path, AT_SYMLINK_FOLLOW) == 0 {
      unlink(temporary)
    } else {
      if errno == EEXIST { throw Self.taken(path) }
      // The file system may lack hard links, so rename instead. The small race between check and rename is accepted.
      guard access(path, F_OK) != 0 else { throw Self.taken(path) }
      guard rename(temporary, path) == 0 else { throw Self.failure(path) }
    }
    close()
    let directory = ApplyFiles.directory(of: path)
    let parent = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard parent >= 0 else { throw Self.failure(directory) }
    defer { Glibc.close(parent) }
    guard fsync(parent) == 0 else { throw Self.failure(directory) }
  }

  /// Closes the file, and removes it unless it was finished.
  package func discard() {
    close()
    unlink(temporary)
  }

  private func close() {
    state.withLockedValue { state in
      if state.descriptor >= 0 { Glibc.close(state.descriptor) }
      state.descriptor = -1
    }
  }

  private static func taken(_ path: String) -> WarrenError {
    WarrenError(
      .alreadyExists, "\(path) is there already and is not overwritten; name another file, or remove it first")
  }

  private static func failure(_ path: String) -> WarrenError {
    let (code, advice): (WarrenError.Code, String) =
      switch errno {
      case EACCES, EPERM: (.permissionDenied, "name a file in a directory of yours")
      case ENOSPC, EDQUOT: (.resourceExhausted, "free some space, or name a file on another disk")
      case ENOENT: (.notFound, "make the directory first")
      default: (.failedPrecondition, "check the path and the disk")
      }
    return WarrenError(code, "cannot write \(path); \(String(cString: strerror(errno))); nothing was kept; \(advice)")
  }
}
