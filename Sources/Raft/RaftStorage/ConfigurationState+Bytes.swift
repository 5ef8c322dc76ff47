package import Raft

/// The encoding stored with a snapshot: for each of the four member lists, a count byte and the IDs (8 bytes each,
/// little endian); then one byte for `autoLeave`.
extension ConfigurationState {
  package var bytes: [UInt8] {
    var bytes: [UInt8] = []
    for members in [voters, votersOutgoing, learners, learnersNext] {
      bytes.append(UInt8(truncatingIfNeeded: members.count))
      for member in members { bytes += member.rawValue.littleEndianBytes }
    }
    return bytes + [autoLeave ? 1 : 0]
  }

  /// Decodes `bytes`; nil if they are malformed.
  package init?(bytes: [UInt8]) {
    var rest = bytes[...]
    func members() -> MemberSet? {
      guard let count = rest.popFirst(), rest.count >= 8 * Int(count) else { return nil }
      var members: MemberSet = []
      for _ in 0..<count {
        members.insert(MemberID(rawValue: UInt64(littleEndianBytes: rest)))
        rest = rest.dropFirst(8)
      }
      return members
    }
    guard let voters = members(), let outgoing = members(), let learners = members(), let next = members(),
      rest.count == 1
    else { return nil }
    self.init(
      voters: voters, votersOutgoing: outgoing, learners: learners, learnersNext: next, autoLeave: rest.first == 1)
  }
}
