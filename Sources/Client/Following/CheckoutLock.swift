import ClusterModel
import Glibc

/// A lock in a checkout's `.git`, which the kernel releases when its process ends.
struct CheckoutLock: ~Copyable {
  enum Subject: String {
    case pass
    /// A deploy is a process of its own, and outlives a pass that is killed.
    case deploy
  }

  private let descriptor: Int32

  init(_ subject: Subject, of checkout: Checkout) throws(WarrenError) {
    let path = "\(checkout.gitDirectory)/warren-\(subject).lock"
    let descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
    guard descriptor >= 0 else {
      throw WarrenError(.failedPrecondition, "cannot lock \(path); \(String(cString: strerror(errno))); check its disk")
    }
    self.descriptor = descriptor
  }

  deinit { close(descriptor) }

  func tryToTake() -> Bool { flock(descriptor, LOCK_EX | LOCK_NB) == 0 }

  func take() async throws {
    while !tryToTake() { try await Task.sleep(for: .milliseconds(200)) }
  }

  consuming func release() {}
}
