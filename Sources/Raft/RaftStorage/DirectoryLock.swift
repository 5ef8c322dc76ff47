import ClusterModel
import Glibc
import NIOConcurrencyHelpers

/// Keeps a second process from opening the same data directory. The lock is held until `release` is called or the
/// process dies.
package final class DirectoryLock: Sendable {
  private let held: NIOLockedValueBox<Int32?>

  /// - Parameter path: the lock file.
  /// - Throws: `.failedPrecondition`, naming the process that holds the lock.
  package init(path: String, dataDirectory: String) throws {
    let file = Glibc.open(path, O_CREAT | O_RDWR | O_CLOEXEC, 0o600)
    guard file >= 0 else { throw FileSystem.failure("open", path) }
    guard flock(file, LOCK_EX | LOCK_NB) == 0 else {
      let reason = errno
      defer { Glibc.close(file) }
      guard reason == EWOULDBLOCK else { throw FileSystem.failure("lock", path) }
      var digits = [UInt8](repeating: 0, count: 20)
      let count = pread(file, &digits, digits.count, 0)
      let owner = count > 0 ? " (process \(String(decoding: digits[..<count], as: UTF8.self)))" : ""
      throw WarrenError(
        .failedPrecondition,
        "\(dataDirectory) is in use by another warren\(owner). Stop that one first, or give this one another directory with --data-dir."
      )
    }
    let pid = Array(String(getpid()).utf8)
    // Ignore a failure to write the PID. It is used only in the error message above, not for locking.
    if ftruncate(file, 0) == 0 { _ = pwrite(file, pid, pid.count, 0) }
    held = NIOLockedValueBox(file)
  }

  deinit { release() }

  package func release() {
    held.withLockedValue { file in
      // Unlock explicitly: a child process between fork and exec shares the descriptor, and would keep the lock.
      if let file {
        flock(file, LOCK_UN)
        Glibc.close(file)
      }
      file = nil
    }
  }
}
