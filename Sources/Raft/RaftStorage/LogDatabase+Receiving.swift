package import ClusterModel
import FoundationEssentials
import GRDB
package import Raft

/// A snapshot from the leader is stored beside the current one until it is complete. Its metadata and chunks survive a
/// restart, so that the transfer can resume.
extension LogDatabase {
  /// Starts or resumes receiving a snapshot. Discards any other partly received snapshot.
  /// - Returns: the number of the first missing chunk.
  /// - Throws: `.failedPrecondition` if the current snapshot is at least as new.
  package func receiveSnapshot(_ info: LogSnapshotInfo) throws(WarrenError) -> Int {
    guard info.index > snapshot.index else {
      throw WarrenError(
        .failedPrecondition,
        "There is a snapshot of entry \(snapshot.index) already; one of entry \(info.index) is not newer.")
    }
    return try write { database in
      let earlier = try LogSnapshotInfo.readIncoming(database, location)
      if earlier == info { return try info.countChunks(database) }
      try database.execute(sql: LogSchema.incomingTable)
      try info.insert(into: database, table: "incoming_snapshot")
      // Delete the chunks of the previous transfer, and any old chunks at the new snapshot's index. Exclude the current
      // snapshot, which this member may have taken at the same index as the previous transfer.
      try database.execute(
        sql: "DELETE FROM snapshot_chunks WHERE snapshot IN (?, ?) AND snapshot != ?",
        arguments: [Int64(earlier?.index ?? info.index), Int64(info.index), Int64(snapshot.index)])
      return 0
    }
  }

  /// Returns the snapshot that is being received, including one whose transfer a restart interrupted.
  package func incomingSnapshot() throws(WarrenError) -> LogSnapshotInfo? {
    try read { try LogSnapshotInfo.readIncoming($0, location) }
  }

  /// Verifies a received snapshot by reading all its chunks.
  /// - Throws: `.dataLoss` if a chunk is missing or corrupt. The transfer then has to start over.
  func verifyReceived(_ info: LogSnapshotInfo) throws(WarrenError) {
    do throws(WarrenError) {
      var size = 0
      for number in 0..<info.chunks { size += try readSnapshotChunk(number, of: info).count }
      guard size == info.size else {
        throw location.damage("the snapshot at entry \(info.index) is not as long as the leader's.")
      }
    } catch {
      try write { try LogSnapshotInfo.forgetIncoming($0) }
      throw error
    }
  }
}

extension LogSnapshotInfo {
  /// Counts the snapshot's stored chunks, from the first up to the first gap.
  func countChunks(_ database: Database) throws -> Int {
    let numbers = try Int.fetchAll(
      database, sql: "SELECT number FROM snapshot_chunks WHERE snapshot = ? ORDER BY number", arguments: [Int64(index)])
    return zip(numbers, 0...).prefix { $0 == $1 }.count
  }

  /// Reads the record of the snapshot being received. Returns nil if there is none or it is damaged, so that the
  /// transfer starts over.
  static func readIncoming(_ database: Database, _ location: LogLocation) throws -> LogSnapshotInfo? {
    guard try database.tableExists("incoming_snapshot"),
      try Int.fetchOne(database, sql: "SELECT count(*) FROM incoming_snapshot") == 1
    else {
      return nil
    }
    do { return try read(database, location, table: "incoming_snapshot") } catch let error as WarrenError
      where error.code == .dataLoss
    { return nil }
  }

  static func forgetIncoming(_ database: Database) throws {
    if try database.tableExists("incoming_snapshot") { try database.execute(sql: "DELETE FROM incoming_snapshot") }
  }
}
