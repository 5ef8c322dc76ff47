/// Decides when the next snapshot is due: after `entryLimit` entries, or when the new entries' total size reaches the
/// size of the last snapshot. The size rule keeps snapshots from writing more bytes than the log does, and keeps the
/// log short when the state is small. Only one snapshot runs at a time.
struct SnapshotSchedule: Sendable {
  let entryLimit: Int
  /// The minimum and maximum for the number of bytes of new entries that triggers a snapshot.
  let byteLimits: ClosedRange<Int>
  /// The size of the newest snapshot, in bytes.
  private var size: Int
  private(set) var entries = 0
  private(set) var bytes = 0
  private(set) var running = false
  /// Whether a snapshot is due regardless of how much has been written.
  private var isForced = false
  /// The number of entries to wait for before retrying a snapshot that could not be stored.
  private var pause = 0

  /// - Parameter size: the size of the existing snapshot, in bytes.
  init(entries: Int, bytes: ClosedRange<Int>, size: Int) {
    entryLimit = entries
    byteLimits = bytes
    self.size = size
  }

  private var byteLimit: Int { min(max(size, byteLimits.lowerBound), byteLimits.upperBound) }

  mutating func wrote(entries count: Int, bytes size: Int) {
    entries += count
    bytes += size
    pause = max(0, pause - count)
  }

  /// Whether the last snapshot could not be stored, and its retry is waiting for more entries to be written.
  var isPostponed: Bool { pause > 0 }

  /// Makes a snapshot due now. If a snapshot is being taken, the next one is due when it finishes.
  mutating func force() {
    isForced = true
    pause = 0
  }

  /// Returns true if a snapshot is to be taken now. The caller must then call `finished`.
  mutating func begin() -> Bool {
    guard !running, pause == 0, isForced || entries >= entryLimit || bytes >= byteLimit else { return false }
    running = true
    isForced = false
    startedAt = (entries, bytes)
    return true
  }

  /// - Parameter stored: the snapshot's size in bytes; nil if it could not be stored.
  mutating func finished(stored: Int?) {
    running = false
    if let stored {
      size = stored
      entries -= startedAt.entries
      bytes -= startedAt.bytes
    } else {
      pause = max(1, entryLimit / 10)
      isForced = true
    }
  }

  /// The values of `entries` and `bytes` when the running snapshot was captured.
  private var startedAt = (entries: 0, bytes: 0)
}
