import FoundationEssentials
import GRDB
import Raft

extension Entry {
  /// A checksum of all fields. It includes the index, so that a row in the wrong place is detected too.
  var checksum: UInt32 { CRC32C.checksum(of: [index, term, UInt64(kind.rawValue)], and: data) }

  init(_ row: Row, _ location: LogLocation) throws {
    // Decode each column as an optional, so that a value of the wrong type is reported as damage instead of crashing.
    guard let index = (row[0] as Int64?).flatMap(UInt64.init(exactly:)), let term = row[1] as Int64?,
      let kindNumber = (row[2] as Int64?).flatMap(UInt8.init(exactly:)), let data = row[3] as Data?,
      let checksum = row[4] as Int64?
    else { throw location.damage("an entry cannot be read.") }
    guard let kind = Kind(rawValue: kindNumber) else {
      throw location.damage("entry \(index) is of an unknown kind, \(kindNumber).")
    }
    self.init(term: UInt64(bitPattern: term), index: index, kind: kind, data: [UInt8](data))
    guard Int64(self.checksum) == checksum else { throw location.damage("entry \(index) fails its checksum.") }
  }

  func insert(into database: Database) throws {
    let statement = try database.cachedStatement(sql: "INSERT INTO entries VALUES (?, ?, ?, ?, ?)")
    try statement.execute(arguments: [
      Int64(index), Int64(bitPattern: term), Int64(kind.rawValue), Data(data), Int64(checksum),
    ])
  }
}
