import CLinux
import Foundation

/// Waits for the exit of a process that is not our child, through pidfd_open(2).
enum ProcessExit {
  /// - Parameter isExpected: whether `pid` names the right process. It is asked when the pid can no longer be reused
  ///   unnoticed.
  /// - Returns: false, at once, if the process is gone or is another one, or if the kernel is older than 5.3.
  static func wait(for pid: Int32, if isExpected: () -> Bool = { true }) async throws -> Bool {
    let process = clinux_open_process(pid)
    guard process >= 0 else { return false }
    let (exits, exit) = AsyncStream<Never>.makeStream()
    let source = DispatchSource.makeReadSource(fileDescriptor: process)
    source.setEventHandler { exit.finish() }
    source.setCancelHandler { close(process) }
    source.activate()
    defer { source.cancel() }
    guard isExpected() else { return false }
    for await _ in exits {}
    try Task.checkCancellation()
    return true
  }
}
