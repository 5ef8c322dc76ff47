import ClusterModel
import Dispatch
import Glibc
import Synchronization

/// Standard input as a stream of chunks. Reading blocks, so it runs on a separate thread. The process exits without
/// waiting for that thread.
package final class StandardInput: Sendable {
  /// Limits the chunks that were read but not yet sent. A disk is faster than the network, so a large file would
  /// otherwise end up in memory.
  private let room = DispatchSemaphore(value: 0)
  /// The errno of the read that failed, or 0.
  private let failure = Atomic<Int32>(0)

  init(mostChunks: Int = 8) {
    // The semaphore starts at 0, because libdispatch traps if one is freed with less than its initial value.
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

  /// Whether the descriptor is a file or a pipe that has data for this process, or may get some. Consumes no input.
  package static func isRedirected(_ descriptor: Int32 = 0) -> Bool {
    var own = stat()
    guard fstat(descriptor, &own) == 0 else { return false }
    let type = own.st_mode & S_IFMT
    if type == S_IFREG { return lseek(descriptor, 0, SEEK_CUR) < own.st_size }
    guard type == S_IFIFO else { return false }
    var state = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
    if poll(&state, 1, 0) > 0 { return state.revents & Int16(POLLIN) != 0 }
    // An empty pipe counts as redirected, because its writer may be slow. The exception is a pipe that is also the
    // parent's standard input, as under ssh or in CI.
    var parent = stat()
    return stat("/proc/\(getppid())/fd/0", &parent) != 0 || parent.st_ino != own.st_ino
  }

  func chunks(of descriptor: Int32 = 0) -> AsyncStream<[UInt8]> {
    AsyncStream { continuation in
      DispatchQueue(label: "stdin").async { [self] in
        while true {
          room.wait()
          let chunk = [UInt8](unsafeUninitializedCapacity: 32 << 10) { buffer, count in
            var result = read(descriptor, buffer.baseAddress, buffer.count)
            // Some parents leave a pipe non-blocking.
            while result < 0, errno == EINTR || errno == EAGAIN {
              var readable = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
              poll(&readable, 1, -1)
              result = read(descriptor, buffer.baseAddress, buffer.count)
            }
            // nohup leaves an unreadable descriptor (EBADF), which is treated as empty input.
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
