package import ClusterModel

/// Decides which part of a replica is verified with the next transfer, and records the results. It does no I/O.
///
/// The hash of each file's path gives the file a fixed position between 0 and 1. A verification pass covers this range
/// in slices, one slice per transfer, so that verification never holds up the standby's updates.
package struct VerificationLog: Codable, Equatable, Sendable {
  private struct Pass: Codable, Equatable {
    let began: NodeTime
    var position = 0.0
    var isClean = true
  }

  /// The time between the starts of passes. A pass takes up to a day, so each file is compared within a week.
  private static let period = Duration.seconds(6 * 24 * 3600)
  private static let longestPass = Duration.seconds(24 * 3600)

  package let subject: String
  private var pass: Pass?
  private var lastBegan: NodeTime?
  private var verifiedAt: NodeTime?
  private var differences: [String] = []
  private var differenceCount = 0

  package init(subject: String) { self.subject = subject }

  package var isPassing: Bool { pass != nil }

  package var result: ReplicaVerification {
    var result = ReplicaVerification()
    result.verifiedAt = verifiedAt?.date
    result.differences = differences
    result.differenceCount = differenceCount
    return result
  }

  package mutating func beginPass(now: NodeTime) {
    pass = Pass(began: now)
    lastBegan = now
  }

  /// Begins a verification pass if one is due. After a pass that found differences, the next pass is due sooner,
  /// because the differences are reported until a later pass is clean.
  package mutating func beginPassIfDue(now: NodeTime) {
    let period = differenceCount == 0 ? Self.period : Self.longestPass
    if pass == nil, lastBegan.map({ now.elapsed(since: $0) >= period }) ?? true { beginPass(now: now) }
  }

  /// The next slice of the pass; nil unless a pass is under way.
  /// - Parameter bytes: the target size of a slice.
  /// - Parameter interval: the time between two slices.
  package func slice(ofAbout bytes: Int64, of totalBytes: Int64, every interval: Duration) -> Range<Double>? {
    let width = max(Double(bytes) / Double(max(totalBytes, 1)), interval / Self.longestPass)
    return pass.map { $0.position..<$0.position + width }
  }

  /// Advances the pass after a transfer has verified that this slice is equal on both nodes.
  package mutating func noteEqual(_ slice: Range<Double>) {
    guard let current = pass, current.position == slice.lowerBound else { return }
    pass?.position = slice.upperBound
    guard slice.upperBound >= 1 else { return }
    pass = nil
    guard current.isClean else { return }
    verifiedAt = current.began
    differences = []
    differenceCount = 0
  }

  /// Records differences without advancing the pass, so that the same slice is checked again after the repair.
  package mutating func noteDifferences(_ names: [String]) {
    if pass?.isClean != false {
      differences = []
      differenceCount = 0
    }
    pass?.isClean = false
    let added = names.filter { !differences.contains($0) }
    differenceCount &+= added.count
    differences = Array((differences + added).prefix(ReplicaVerification.mostDifferences))
  }
}
