import Dispatch
import Glibc

/// Standard input as a stream of chunks. A read blocks, so it has a thread of its own; the process ends without waiting for it.
struct StandardInput: Sendable {
  /// For chunks that were read and not sent on yet: a disk is faster than the network, and all of a large file would be in memory.
  private let room = DispatchSemaphore(value: 0)

  init(mostChunks: Int = 8) {
    // libdispatch ends the process when a semaphore goes with less than its first value, so that is 0.
    for _ in 0..<mostChunks { room.signal() }
  }

  /// A chunk was sent on, and another may be read.
  func sent() { room.signal() }

  func chunks(of descriptor: Int32 = 0) -> AsyncStream<[UInt8]> {
    AsyncStream { continuation in
      DispatchQueue(label: "stdin").async {
        while true {
          room.wait()
          let chunk = [UInt8](unsafeUninitializedCapacity: 32 << 10) { buffer, count in
            var result = read(descriptor, buffer.baseAddress, buffer.count)
            while result < 0, errno == EINTR { result = read(descriptor, buffer.baseAddress, buffer.count) }
            count = max(0, result)
          }
          if chunk.isEmpty { return continuation.finish() }
          continuation.yield(chunk)
        }
      }
    }
  }
}
