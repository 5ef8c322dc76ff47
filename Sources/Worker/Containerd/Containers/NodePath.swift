import ClusterModel
import Foundation
import Glibc
import NIOConcurrencyHelpers

/// Checks whether paths that a user named exist on the node.
///
/// A file system whose server is gone may block a thread for ever. So each check gets its own thread, instead of a
/// thread from Swift's small shared pool.
enum NodePath {
  /// The number of threads that are checking each path.
  private static let asking = NIOLockedValueBox<[String: Int]>([:])
  /// The maximum number of threads for one path. The worker runs fewer concurrent checks than this, so reaching the
  /// limit means that the file system hangs.
  private static let mostAsking = 64

  /// - Parameter look: access(2), except in tests.
  /// - Returns: nil when there is no answer within the limit.
  static func exists(
    _ path: String, within limit: Duration = .seconds(10), clock: any Clock<Duration>,
    look: @escaping @Sendable (String) -> Bool = { access($0, F_OK) == 0 }
  ) async throws -> Bool? {
    let isHopeless = asking.withLockedValue { asking in
      if asking[path, default: 0] >= mostAsking { return true }
      asking[path, default: 0] += 1
      return false
    }
    if isHopeless { return nil }
    let (answers, answer) = AsyncStream.makeStream(of: Bool.self)
    Thread.detachNewThread {
      answer.yield(look(path))
      asking.withLockedValue { asking in
        asking[path, default: 1] -= 1
        if asking[path] == 0 { asking[path] = nil }
      }
    }
    do {
      return try await withDeadline(limit, clock: clock) {
        for await isThere in answers { return isThere }
        throw CancellationError()
      }
    } catch is DeadlineExceeded { return nil }
  }
}
