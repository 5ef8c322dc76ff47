import CLinux
import Foundation
import NIOConcurrencyHelpers

/// Waits for the exits of processes that are not our children, through pidfd_open(2). One thread polls all of them.
///
/// A dispatch source cannot do that. Since Linux 6.9 the descriptor of a reaped process reports a hang-up, and
/// libdispatch can crash if a source that has hung up is cancelled (swift-corelibs-libdispatch 949).
final class ProcessExit: Sendable {
  private struct Waiter {
    let process: Int32
    let exit: AsyncStream<Never>.Continuation
  }

  private static let shared = ProcessExit()
  private let waiters = NIOLockedValueBox<[UUID: Waiter]>([:])
  /// A byte written here makes the thread read `waiters` again.
  private let wakeUp: Int32

  /// - Returns: false, at once, if the process is gone, or if the kernel is older than 5.3.
  static func wait(for pid: Int32) async throws -> Bool {
    let process = clinux_open_process(pid)
    guard process >= 0 else { return false }
    defer { close(process) }
    guard let shared else { return false }
    let (exits, exit) = AsyncStream<Never>.makeStream()
    let id = UUID()
    shared.waiters.withLockedValue { $0[id] = Waiter(process: process, exit: exit) }
    defer { shared.waiters.withLockedValue { $0[id] = nil } }
    send(shared.wakeUp, [0], 1, Int32(MSG_DONTWAIT))
    for await _ in exits {}
    try Task.checkCancellation()
    return true
  }

  private init?() {
    var ends: [Int32] = [-1, -1]
    guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else { return nil }
    wakeUp = ends[1]
    Thread.detachNewThread { [self, woken = ends[0]] in
      while true { pollOnce(woken: woken) }
    }
  }

  /// A cancelled waiter's descriptor may be closed or reused meanwhile. That can only end its own wait, which is over.
  private func pollOnce(woken: Int32) {
    let current = waiters.withLockedValue { Array($0) }
    var requests = (current.map(\.value.process) + [woken]).map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
    poll(&requests, nfds_t(requests.count), -1)
    var bytes = [UInt8](repeating: 0, count: 256)
    recv(woken, &bytes, bytes.count, Int32(MSG_DONTWAIT))
    for ((id, waiter), request) in zip(current, requests) where request.revents != 0 {
      waiters.withLockedValue { $0[id] = nil }
      waiter.exit.finish()
    }
  }
}
