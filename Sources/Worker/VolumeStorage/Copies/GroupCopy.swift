import ClusterModel

/// The copies of a group of volumes and paths, which must all be from one point in time. All calls block.
struct GroupCopy: Sendable {
  private var members: [KeptCopy]
  /// Whether the copies may have been out of date: the last update or check found a change, or none has run yet.
  private(set) var wasBehind = true

  var inactiveCount: Int { members.map(\.inactiveCount).reduce(0, +) }

  var hasDeferred: Bool { members.contains(where: \.hasDeferred) }

  /// - Parameter isOfStandby: whether the copies stay on the disk for a standby, and so must leave more space free.
  /// - Throws: `resourceExhausted` unless all the copies fit.
  init(_ members: [KeptCopy], isOfStandby: Bool, _ cancellation: ThreadCancellation) throws {
    self.members = members
    guard let first = members.first else { return }
    let growth = try members.map { try $0.growth(cancellation) }
    let bytes = growth.map(\.bytes).reduce(0, &+)
    let files = growth.map(\.files).reduce(0, +)
    let room = try CopyRoom(in: first.claim.path)
    let spare = room.bytes(besideKeptCopyOf: isOfStandby ? growth.map(\.totalBytes).reduce(0, &+) : 0)
    if bytes <= spare, files <= room.files { return }
    let lack =
      bytes > spare
      ? "\(ByteCount.text(Int64(bytes))), and the node's disk can spare \(ByteCount.text(Int64(spare)))"
      : "\(files) inodes, and the node's disk can spare \(room.files)"
    let names = zip(members, growth).sorted { $0.1.totalBytes > $1.1.totalBytes }.map {
      "\($0.original.name) (\(ByteCount.text(Int64($1.totalBytes))))"
    }
    // `spare` stops at 0 while the disk is within its margin, so the lack may be larger.
    let cause = bytes > spare ? LackOfRoom(bytes: Int64(bytes - spare)) : nil
    throw WarrenError(
      .resourceExhausted, "no room for a copy of \(names.joined(separator: ", ")): it needs \(lack)", cause: cause)
  }

  func updated(
    _ scope: MirrorPass.Scope = .everything, trust: StampTrust, _ cancellation: ThreadCancellation
  ) throws -> GroupCopy {
    var group = self
    group.wasBehind = false
    for index in members.indices where try group.members[index].update(scope, trust: trust, cancellation) {
      group.wasBehind = true
    }
    return group
  }

  /// See `KeptCopy.checkSkippedEntries`.
  func checkingSkippedEntries(since earlier: GroupCopy, _ cancellation: ThreadCancellation) throws -> GroupCopy {
    var group = self
    group.wasBehind = false
    for (index, member) in earlier.members.enumerated() {
      if try group.members[index].checkSkippedEntries(since: member, cancellation) { group.wasBehind = true }
    }
    return group
  }

  func saveIndexes() throws {
    for member in members { try member.saveIndex() }
  }
}
