/// Decides which copy a standby's second tree holds, so that damage never reaches both. See docs/design/copies.md.
///
/// 1. Before each transfer, the second tree takes over the newest copy, unless it has to keep `kept`.
/// 2. The copy before one that was made while a writer failed is kept, until one is made while all are healthy.
/// 3. So is the copy before one that was made while a writer started: damage may show only when that start fails.
package struct SoundCopy<Copy> {
  package private(set) var kept: Copy?
  /// The worst state of the writers since the last copy that counted as sound.
  private var writers = WriterHealth.healthy

  package init() {}

  /// `kept`, if a writer has failed since. A failover moves that to the trash.
  package var wayBack: Copy? { writers == .failing ? kept : nil }

  /// Notes a complete copy.
  /// - Parameter previous: the copy in the second tree, if that is whole.
  package mutating func commit(after previous: Copy?, while health: WriterHealth) {
    // Stopping a writer that fails mends nothing.
    if health == .healthy || health == .atRest && writers != .failing { return self = SoundCopy() }
    if writers == .healthy { kept = previous }
    writers = max(writers, health)
  }

  /// Call this when the second tree no longer has `kept`.
  package mutating func forget() { kept = nil }
}

extension SoundCopy: Equatable where Copy: Equatable {}
extension SoundCopy: Sendable where Copy: Sendable {}
extension SoundCopy: Codable where Copy: Codable {}
