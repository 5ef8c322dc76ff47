import ClusterModel
import FileCopy

/// Detects when a disk's free space falls to the reserve that copies must leave for the services. See `CopyRoom`.
package struct ReserveWatch: Sendable {
  /// Roughly the rate at which one writer fills the page cache.
  private static let bytesPerMillisecond = 2 << 20
  private static let intervals = 2...500

  private let directories: [String]

  /// - Parameter directories: at least one directory on each disk to watch.
  package init(directories: [String]) { self.directories = directories }

  /// Waits until free space falls to the reserve. Polls faster as space runs out, so a fast writer overshoots little.
  package func waitUntilReached() async throws {
    try await BlockingExecutor.run {
      // Ignore a disk that is already below its reserve, such as a small /run, because the copy is not what filled it.
      let watched = directories.filter { Self.room(in: $0) > 0 }
      while case let room = watched.map(Self.room).min() ?? .max, room > 0 {
        let interval = min(max(room / Self.bytesPerMillisecond, Self.intervals.lowerBound), Self.intervals.upperBound)
        try await Task.sleep(for: .milliseconds(interval))
      }
    }
  }

  private static func room(in directory: String) -> Int {
    guard let room = try? CopyRoom(in: directory) else { return .max }
    return room.files == 0 ? 0 : room.bytes
  }
}
