import VolumeStorage

/// How far the standby server has come in one stream, in the time of the primary's node. Pure.
struct StreamProgress: Sendable {
  /// Turns a position that the standby reports into the time at which the primary was there.
  struct Track: Sendable {
    fileprivate(set) var position: WALPosition = 0
    /// The standby has reached each commit that was made before this time.
    private(set) var time: Duration?
    private var goal: (position: WALPosition, time: Duration)?

    fileprivate mutating func advance(toward mark: (position: WALPosition, time: Duration)?) {
      for goal in [goal, mark].compactMap(\.self) {
        self.goal = position >= goal.position ? nil : goal
        if self.goal != nil { return }
        time = goal.time
      }
    }
  }

  private(set) var flushed = Track()
  private(set) var replayed = Track()
  private(set) var heardAt: Duration
  /// When the standby last reported more log, or all of it.
  private(set) var acknowledgedAt: Duration?
  private var primary: (position: WALPosition, time: Duration)?

  init(now: Duration) { heardAt = now }

  /// - Parameter time: read before the server was asked for its position.
  mutating func note(primaryAt position: WALPosition, time: Duration) {
    primary = (position, time)
    flushed.advance(toward: primary)
    replayed.advance(toward: primary)
  }

  mutating func note(flushed: WALPosition, replayed: WALPosition, now: Duration) {
    heardAt = now
    if flushed > self.flushed.position || flushed >= primary?.position ?? 0 { acknowledgedAt = now }
    self.flushed.position = flushed
    self.replayed.position = replayed
    self.flushed.advance(toward: primary)
    self.replayed.advance(toward: primary)
  }
}
