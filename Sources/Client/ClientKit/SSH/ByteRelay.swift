import Foundation

/// Copies bytes between blocking file descriptors.
package enum ByteRelay {
  /// Copies until `source` ends or a write to `destination` fails.
  package static func copy(from source: Int32, to destination: Int32) {
    var buffer = [UInt8](repeating: 0, count: 128 << 10)
    while true {
      let count = read(source, &buffer, buffer.count)
      if count < 0, errno == EINTR { continue }
      if count <= 0 { return }
      var done = 0
      while done < count {
        let written = buffer[done..<count].withUnsafeBytes { write(destination, $0.baseAddress, $0.count) }
        if written < 0, errno != EINTR { return }
        done += max(0, written)
      }
    }
  }

  /// Relays bytes both ways between two sockets, until one closes or the task is cancelled. Does not close the sockets.
  static func join(_ first: Int32, _ second: Int32) async {
    let end: @Sendable () -> Void = { for socket in [first, second] { shutdown(socket, Int32(SHUT_RDWR)) } }
    await withDiscardingTaskGroup { group in
      for (source, destination) in [(first, second), (second, first)] {
        group.addTask {
          await onThread({ copy(from: source, to: destination) }, onCancel: end)
          end()
        }
      }
    }
  }

  /// Runs blocking `work` on a thread of its own. `onCancel` must make `work` return.
  package static func onThread<Result: Sendable>(
    _ work: @escaping @Sendable () -> Result, onCancel: @Sendable () -> Void
  ) async -> Result {
    await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        Thread.detachNewThread { continuation.resume(returning: work()) }
      }
    } onCancel: {
      onCancel()
    }
  }
}
