package import ClusterModel
import GRDB
import NIOConcurrencyHelpers
package import Raft

/// A snapshot is saved in several short transactions, so that entries can be appended between them. First each chunk is
/// written separately. Then one transaction makes the snapshot current and drops the entries that it covers. Finally
/// the old snapshot's chunks are deleted one by one. A crash before the new snapshot is current leaves the old snapshot
/// and the log intact.
extension LogDatabase {
  package func writeSnapshotChunk(_ number: Int, _ data: [UInt8], of info: LogSnapshotInfo) throws(WarrenError) {
    let newest = snapshot.index
    try refusing { () throws(LogWriteError) in try info.check(data, asChunk: number, newest: newest) }
    try write { try info.insertChunk(number, data, into: $0) }
    state.withLockedValue { $0.unchecked += data.count + 4096 }
  }

  /// Makes a local snapshot current and removes the entries that it covers, in one transaction. All its chunks must be
  /// stored.
  package func adoptSnapshot(_ info: LogSnapshotInfo) throws(WarrenError) {
    let (newest, last) = (snapshot.index, lastIndex)
    try refusing { () throws(LogWriteError) in
      guard newest < info.index, info.index <= last else { throw .misplacedSnapshot(info.index) }
    }
    try write { database in
      guard try info.countChunks(database) == info.chunks else {
        throw WarrenError(
          .internalError, "Parts of the snapshot at entry \(info.index) are missing. Report this as a bug of warren.")
      }
      try info.insert(into: database)
      try database.execute(sql: #"DELETE FROM entries WHERE "index" <= ?"#, arguments: [Int64(info.index)])
    }
    state.withLockedValue {
      $0.snapshot = info
      $0.unchecked += 1 << 20
    }
  }

  /// Replaces the whole log with a snapshot from the leader, after verifying its chunks. All entries are deleted,
  /// because each is either covered by the snapshot or conflicts with it.
  /// - Throws: `.dataLoss` if a chunk is missing or corrupt; the log is unchanged then.
  package func installSnapshot(_ info: LogSnapshotInfo, hardState new: HardState) throws(WarrenError) {
    let before = state.withLockedValue { $0 }
    let hardState = try refusing { () throws(LogWriteError) in
      guard info.index > max(before.snapshot.index, before.hardState.commit) else {
        throw .misplacedSnapshot(info.index)
      }
      return try before.hardState.followed(by: new)
    }
    try verifyReceived(info)
    mark.lower(to: info.index)
    try write { database in
      try info.insert(into: database)
      try hardState.insert(into: database)
      try database.execute(sql: "DELETE FROM entries")
      try LogSnapshotInfo.forgetIncoming(database)
    }
    state.withLockedValue {
      $0.snapshot = info
      $0.hardState = hardState
      $0.lastIndex = info.index
      $0.unchecked += 1 << 20
    }
    mark.record(info.index)
  }

  /// - Throws: `.dataLoss` if the chunk is missing or corrupt.
  package func readSnapshotChunk(_ number: Int, of info: LogSnapshotInfo) throws(WarrenError) -> [UInt8] {
    try read { try info.readChunk(number, $0, location) }
  }

  /// Removes one chunk of an obsolete snapshot, or returns false if there is no such chunk. The current snapshot, the
  /// snapshot being received, and the snapshots whose indexes are in `others` are kept.
  package func removeStaleChunk(keeping others: Set<LogIndex> = []) throws(WarrenError) -> Bool {
    let known = others.union([snapshot.index])
    return try write { database in
      let incoming = try LogSnapshotInfo.readIncoming(database, location)
      let kept = known.union(incoming.map { [$0.index] } ?? []).map { String($0) }.joined(separator: ",")
      try database.execute(
        sql:
          "DELETE FROM snapshot_chunks WHERE rowid = (SELECT rowid FROM snapshot_chunks WHERE snapshot NOT IN (\(kept)) LIMIT 1)"
      )
      return database.changesCount > 0
    }
  }

  /// Reads the whole current snapshot; nil if none was ever taken.
  /// - Throws: `.dataLoss` if it is corrupt.
  package func readSnapshot() throws(WarrenError) -> (info: LogSnapshotInfo, data: [UInt8])? {
    let info = snapshot
    if info.index == 0 { return nil }
    return try read { database in
      var data: [UInt8] = []
      data.reserveCapacity(info.size)
      for number in 0..<info.chunks { data += try info.readChunk(number, database, location) }
      guard data.count == info.size else {
        throw location.damage("the snapshot at entry \(info.index) is not as long as it was.")
      }
      return (info, data)
    }
  }
}
