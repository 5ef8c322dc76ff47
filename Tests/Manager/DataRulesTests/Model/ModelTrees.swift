import ClusterModel

/// The two trees of a standby. Each value says whether that copy is sound.
struct ModelTrees {
  private var newest: Bool?
  private var spare: Bool?
  private var rule = SoundCopy<Bool>()
  private var hasHadSoundCopy = false
  /// Whether the primary's data is damaged, so that its writer fails.
  var isDamaged = false

  mutating func copy(overwritingSpare: Bool) throws {
    if rule.kept == nil || overwritingSpare { spare = newest }
    newest = !isDamaged
    hasHadSoundCopy = hasHadSoundCopy || !isDamaged
    rule.commit(after: spare, while: isDamaged ? .failing : .healthy)
    try requireSoundCopy(among: [newest, spare])
  }

  /// The disk has room for one tree only.
  mutating func runShort() throws {
    if rule.wayBack != nil {
      newest = nil
    } else {
      rule.forget()
      spare = nil
    }
    try requireSoundCopy(among: [newest, spare])
  }

  /// A failover leaves the newest tree in use, and the way back in the trash.
  func checkFailover() throws { try requireSoundCopy(among: [newest, rule.wayBack]) }

  private func requireSoundCopy(among copies: [Bool?]) throws {
    guard hasHadSoundCopy, !copies.contains(true) else { return }
    throw DataViolation(.nothingGone, "the damage has reached the standby's last sound copy")
  }
}
