/// Decides from the writes that probe one disk whether the disk has stalled. It does no I/O and reads no clock.
struct StallDetector {
  /// The time between probes: 2,880 blocks a day, which an SD card takes for many years.
  static let interval = Duration.seconds(30)
  static let stallTime = Duration.seconds(60)
  /// If two nodes share a storage server, the second finds its own disk suspect before the first reports a stall.
  private static let suspicionTime = Duration.seconds(20)
  /// How long a suspicion outlasts the stall, so that the other node has withdrawn its report by then.
  private static let afterStall = Duration.seconds(30)

  private var startedAt: Duration?
  /// While a probe has no answer: when it began, or when the disk last made progress.
  private var waitingSince: Duration?
  private var counters: DiskCounters?
  private var suspectUntil = Duration.zero

  /// Takes a reading of the disk's counters.
  /// - Returns: whether to start a probe now.
  mutating func tick(_ new: DiskCounters?, now: Duration) -> Bool {
    let old = counters
    counters = new
    guard let since = waitingSince else {
      guard startedAt.map({ now - $0 >= Self.interval }) ?? true else { return false }
      startedAt = now
      waitingSince = now
      return true
    }
    if let old, let new, new.showsProgress(since: old) {
      waitingSince = now
    } else if now - since >= Self.suspicionTime {
      suspectUntil = now + Self.afterStall
    }
    return false
  }

  /// A probe that has failed is an answer too. A disk that refuses writes is found in other ways.
  mutating func answered() { waitingSince = nil }

  func isStalled(now: Duration) -> Bool { waitingSince.map { now - $0 >= Self.stallTime } ?? false }
  func isSuspect(now: Duration) -> Bool { now < suspectUntil }
}

/// The kernel's counts of a block device's requests. See Documentation/block/stat.rst in Linux.
struct DiskCounters {
  var reads: UInt64
  var writes: UInt64
  var inFlight: UInt64

  init?(stat: String) {
    let fields = stat.split(whereSeparator: \.isWhitespace).compactMap { UInt64($0) }
    guard fields.count > 8 else { return nil }
    reads = fields[0]
    writes = fields[4]
    inFlight = fields[8]
  }

  /// Reads count only while requests queue up, as under a backup: a frozen file system still reads, with an idle disk.
  func showsProgress(since earlier: DiskCounters) -> Bool {
    writes != earlier.writes || reads != earlier.reads && min(inFlight, earlier.inFlight) > 1
  }
}
