import ClusterModel
import Dispatch
import Glibc
import Synchronization

/// Standard input as a stream of chunks. Reading blocks, so it runs on a separate thread. The process exits without
/// waiting for that thread.
package final class StandardInput: Sendable {
  /// Limits how many chunks may be read but not yet sent. Without a limit, a large file would pile up in memory,
  /// because the disk is faster than the network.
  private let room = DispatchSemaphore(value: 0)
  /// The errno of the read that failed, or 0.
  private let failure = Atomic<Int32>(0)

  init(mostChunks: Int = 4) {
    // Start at 0 and count up, because libdispatch crashes if a semaphore is freed while below its initial value.
    for _ in 0..<mostChunks { room.signal() }
  }

  /// Records that a chunk was sent, so that another may be read.
  func sent() { room.signal() }

  /// The error that cut the input short, if any.
  var readError: WarrenError? {
    let code = failure.load(ordering: .relaxed)
    if code == 0 { return nil }
    let reason = String(cString: strerror(code))
    return WarrenError(.failedPrecondition, "cannot read standard input; \(reason); not all of it was sent")
  }

  /// Passes all input to `write`. Throws if a read fails or the task is cancelled first.
  func forward(_ descriptor: Int32 = 0, to write: ArchiveWriter) async throws {
    for await chunk in chunks(of: descriptor) {
      try await write(chunk)
      sent()
    }
    try Task.checkCancellation()
    if let readError { throw readError }
  }

  /// Whether input was redirected from a file with unread data, or from a pipe that may deliver data. Reads nothing.
  package static func isRedirected(_ descriptor: Int32 = 0) -> Bool {
    var own = stat()
    guard fstat(descriptor, &own) == 0 else { return false }
    let type = own.st_mode & S_IFMT
    if type == S_IFREG { return lseek(descriptor, 0, SEEK_CUR) < own.st_size }
    guard type == S_IFIFO else { return false }
    var state = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
    if poll(&state, 1, 0) > 0 { return state.revents & Int16(POLLIN) != 0 }
    // An empty pipe counts as redirected, because its writer may just be slow. It does not count if it was merely
    // inherited from the parent process, as happens under ssh or in CI.
    var parent = stat()
    return stat("/proc/\(getppid())/fd/0", &parent) != 0 || parent.st_ino != own.st_ino
  }

  func chunks(of descriptor: Int32 = 0) -> AsyncStream<[UInt8]> {
    AsyncStream { continuation in
      DispatchQueue(label: "stdin").async { [self] in
        while true {
          room.wait()
          let chunk = [UInt8](unsafeUninitializedCapacity: 256 << 10) { buffer, count in
            var result = read(descriptor, buffer.baseAddress, buffer.count)
            // The parent process may have made the pipe non-blocking, so on EAGAIN wait for data and read again.
            while result < 0, errno == EINTR || errno == EAGAIN {
              var readable = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
              poll(&readable, 1, -1)
              result = read(descriptor, buffer.baseAddress, buffer.count)
            }
            // Treat EBADF as empty input, because nohup replaces standard input with an unreadable descriptor.
            if result < 0, errno != EBADF { failure.store(errno, ordering: .relaxed) }
            count = max(0, result)
          }
          if chunk.isEmpty { return continuation.finish() }
          continuation.yield(chunk)
        }
      }
    }
  }
}
