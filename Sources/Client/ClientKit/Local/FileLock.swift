package import ClusterModel
import Glibc

/// A lock between this user's processes. The kernel releases it when its process ends.
package struct FileLock: ~Copyable {
  private let descriptor: Int32

  /// Opens the lock's file, and creates it if it is missing. The lock is not taken yet.
  package init(_ path: String) throws(WarrenError) {
    let descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
    guard descriptor >= 0 else {
      throw WarrenError(.failedPrecondition, "cannot lock \(path); \(String(cString: strerror(errno))); check its disk")
    }
    self.descriptor = descriptor
  }

  deinit { close(descriptor) }

  package func tryToTake(shared: Bool = false) -> Bool {
    flock(descriptor, (shared ? LOCK_SH : LOCK_EX) | LOCK_NB) == 0
  }

  /// Polls, because a blocking flock(2) would hold a thread of the shared pool, and could not be cancelled.
  package func take(shared: Bool = false) async throws {
    while !tryToTake(shared: shared) { try await Task.sleep(for: .milliseconds(200)) }
  }

  package consuming func release() {}
}
