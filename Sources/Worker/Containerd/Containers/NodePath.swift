import ClusterModel
import Foundation
import Glibc
import NIOConcurrencyHelpers

/// Checks whether user-supplied paths exist on the node.
///
/// A check can block for ever on a network file system whose server is down. So each check runs on its own thread, not
/// on Swift's small shared pool.
enum NodePath {
  /// The number of threads that are checking each path.
  private static let asking = NIOLockedValueBox<[String: Int]>([:])
  /// The maximum number of threads for one path. The worker never starts this many checks at once, so the limit is
  /// reached only when earlier checks are stuck on a hung file system.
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
