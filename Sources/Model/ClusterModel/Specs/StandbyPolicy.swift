/// How a volume is copied to another node, and when that copy takes over.
package struct StandbyPolicy: Hashable, Sendable {
  package enum Failover: UInt8, Sendable, CaseIterable {
    /// The standby takes over only by command. The writers have no fence.
    case manual = 1
    /// The standby takes over automatically, and may lose the writes of up to `maxLoss`.
    case auto
    /// The standby takes over automatically if no write is lost, and otherwise by command.
    case lossless

    /// Whether the writers need a lease, and are cut off when it ends.
    package var hasFence: Bool { self != .manual }
  }

  /// Whether PostgreSQL gets a standby server in place of copies. See docs/design/wal.md. Among the policies of one
  /// group, the last case wins.
  package enum WAL: Comparable, Sendable, CaseIterable {
    /// Where one is possible. Commits wait for it if it is near, and the writers have a fence.
    case automatic
    case off
    /// Commits never wait for it.
    case async
    /// Like `automatic`, but refused for other data.
    case required
    /// Commits wait for it at any distance.
    case sync

    /// Whether the owner has asked for a standby server.
    package var isRequired: Bool { self > .off }
  }

  /// The node for the standby. Nil means any node on which the volume's services may run.
  package var node: NodeID?
  package var interval = Duration.seconds(60)
  package var failover: Failover
  /// Limits data loss: an automatic failover happens only if the standby copy is no older than this.
  package var maxLoss = Duration.seconds(15 * 60)
  package var maxFreeze = Duration.seconds(5)
  /// The bandwidth limit in bytes per second; nil for no limit.
  package var bandwidth: Int64?
  package var wal = WAL.automatic

  package init(failover: Failover = .lossless) { self.failover = failover }

  /// The policy as 0.8.0 would have stored it. Its default failover was `manual`, it had no stream by default, and its
  /// streams were asynchronous. Its clients still send that, so the difference is no change of a file.
  package var withFormerDefault: StandbyPolicy {
    var policy = self
    if failover == .lossless { policy.failover = .manual }
    policy.wal = wal.isRequired ? .async : .off
    return policy
  }

  /// Call this if the owner has set the interval or the bandwidth, which only copies have.
  package mutating func preferCopies() { if wal == .automatic { wal = .off } }

  /// A standby that is further away gets no fence by default, because the link to it is more likely to fail. Nor do
  /// commits wait for it.
  package static let longestRoundTrip = Duration.milliseconds(5)

  /// The warning that is shown wherever a standby is offered.
  package static let lossWarning = "after a failover, writes since the last copy are lost"
  /// Replaces `lossWarning` for a standby server that is not in sync.
  package static let walLossWarning = "after a failover, the commits that the stream had not delivered are lost"
  /// The cost that is named wherever `auto` is recommended.
  package static let leaseCost = "the service stops while no lease can be had"
  package static let roomNote = "each of its two nodes needs room for twice the data, or once on XFS or btrfs"

  package func validate() throws(WarrenError) {
    func require(_ value: Duration, in range: ClosedRange<Duration>, _ rule: String) throws(WarrenError) {
      if !range.contains(value) { throw WarrenError(.invalidArgument, "a standby's \(rule); give such a duration") }
    }
    try require(interval, in: .seconds(1)...(.seconds(168 * 3600)), "interval must be from 1s to 168h")
    try require(maxLoss, in: .seconds(1)...(.seconds(8760 * 3600)), "maximum loss must be from 1s to 8760h")
    try require(maxFreeze, in: .milliseconds(1)...(.seconds(600)), "maximum freeze must be from 1ms to 10m")
    if let bandwidth, !(1 << 10...1 << 40).contains(bandwidth) {
      throw WarrenError(
        .invalidArgument, "a standby's bandwidth must be from 1KiB to 1TiB per second; give such a size")
    }
    if let node, !(1...253).contains(node.rawValue.utf8.count) {
      throw WarrenError(.invalidArgument, "the standby's node is not a node's name; see 'warren node list'")
    }
    guard failover == .auto else { return }
    if wal.isRequired {
      guard maxLoss < .seconds(30) else { return }
      throw WarrenError(
        .invalidArgument,
        "the maximum loss includes the time that it takes to notice a node's failure, so this standby would not "
          + "fail over; give at least 30s")
    }
    guard maxLoss <= interval else { return }
    throw WarrenError(
      .invalidArgument,
      "a standby that is copied every \(DurationText.format(interval)) gets older than its maximum loss of "
        + "\(DurationText.format(maxLoss)), and would not fail over; copy more often, or raise the maximum loss")
  }
}
