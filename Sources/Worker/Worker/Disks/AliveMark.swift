import CLinux
package import ClusterModel
import Foundation

/// The file `alive` in the data directory, with the last time at which a daemon ran there. Renewing it is the write
/// that probes that disk. The next daemon learns from it for how long the node was off.
package struct AliveMark: Sendable {
  /// A daemon that runs has renewed the mark within this time.
  private static let longestPause = StallDetector.interval + .seconds(10)

  let directory: String
  private var path: String { "\(directory)/alive" }

  package init(in directory: String) { self.directory = directory }

  /// Whether a daemon that runs would count its disk as stalled by now.
  package func isOverdue(now: Timestamp) -> Bool {
    start(now: now).absentSince.map { now - $0 > StallDetector.stallTime } ?? false
  }

  /// The values of `NodeDescription` for a daemon that starts now.
  package func start(now: Timestamp) -> (startedAt: Timestamp, absentSince: Timestamp?) {
    let text = try? String(contentsOfFile: path, encoding: .utf8)
    guard let last = text.flatMap({ Int64($0.dropLast()) }).map(Timestamp.init(nanosecondsSinceEpoch:)) else {
      return (now, nil)
    }
    let absentSince = last + Self.longestPause
    // A machine without a clock battery may boot with an earlier time.
    return (max(now, last + .milliseconds(1)), absentSince < now ? absentSince : nil)
  }

  /// Overwrites one block in place, which needs no free space. Blocks.
  func renew() {
    let file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
    guard file >= 0 else { return }
    defer { close(file) }
    let digits = String(clinux_realtime())
    let line = String(repeating: "0", count: max(19 - digits.count, 0)) + digits + "\n"
    if write(file, line, line.utf8.count) > 0 { fdatasync(file) }
  }
}
