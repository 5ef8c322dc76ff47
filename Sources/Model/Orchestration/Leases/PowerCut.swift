package import ClusterModel

/// Finds the time in which a primary with automatic failover cannot have written, after the standby's node was off.
///
/// Such a primary writes only with a lease, from the standby's node or from a leader. So it has not written while
/// neither could grant one, once its last lease had ended. All other time counts towards `--max-loss`.
package struct PowerCut {
  package typealias Period = Range<Timestamp>

  /// When no daemon ran on the standby's node.
  private let standbyOff: Period?
  /// When too few managers ran for a quorum.
  private let quorumOff: Period?

  /// - Parameter managers: for each voting manager, the last period in which no daemon ran on it, if that is known.
  package init(standby: Period?, managers: [Period?]) {
    standbyOff = standby
    let off = managers.compactMap(\.self).filter { standby?.overlaps($0) == true }
    let isQuorumLeft = (managers.count - off.count) * 2 > managers.count
    quorumOff = isQuorumLeft ? nil : off.dropFirst().reduce(off.first) { $0?.clamped(to: $1) }
  }

  /// - Parameters:
  ///   - copiedAt: the time of the standby's copy.
  ///   - standbySilence: for how long the standby's node has granted no lease.
  ///   - leaderSilence: for how long no leader has granted one.
  package func timeWithoutWrites(
    since copiedAt: Timestamp, standbySilence: Duration, leaderSilence: Duration, now: Timestamp
  ) -> Duration {
    guard let standbyOff, copiedAt < standbyOff.upperBound, copiedAt < now else { return .zero }
    func periods(_ off: Period?, _ silence: Duration) -> [Period] {
      let silent = min(max(now + silence * -1, off?.upperBound ?? .epoch), now)..<now
      return [off, silent].compactMap { $0?.clamped(to: copiedAt..<now) }
    }
    let withoutGrantor = periods(standbyOff, standbySilence).flatMap { standby in
      periods(quorumOff, leaderSilence).map { $0.clamped(to: standby) }
    }
    return withoutGrantor.map { max($0.upperBound - $0.lowerBound - LeaseTerms.grantorDuration, .zero) }
      .reduce(.zero, +)
  }
}

extension NodeDescription {
  /// The last period in which no daemon is known to have run on the node. It is empty after a short restart.
  package var lastAbsence: PowerCut.Period? { startedAt.map { min(absentSince ?? $0, $0)..<$0 } }
}
