import ClusterModel
import Foundation
import Glibc
import NIOConcurrencyHelpers

/// Looks for files of the node that a user named.
///
/// A file system whose server is gone may never answer, and nothing ends the thread that asks it: so that is one of its
/// own, and not one of the few on which all of Warren runs.
enum NodePath {
  /// How many threads ask for a path now.
  private static let asking = NIOLockedValueBox<[String: Int]>([:])
  /// For one path, and more than the worker looks for at once: so many have not been answered for long, and another
  /// would not be.
  private static let mostAsking = 64

  /// - Parameter look: access(2), but in tests.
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
