import ClusterModel
import ClusterSecurity
import SwiftProtobuf

/// Tables whose rows are sealed protobuf messages.
extension Journal {
  /// - Returns: the records, and the ids of rows that cannot be opened. A manager sends those again.
  func sealedRecords<Wire: SwiftProtobuf.Message, Record>(
    in table: String, for purpose: SealingPurpose, _ decode: (Wire) throws -> Record?
  ) async throws -> (records: [Record], unreadable: [String]) {
    var records: [Record] = []
    var unreadable: [String] = []
    let rows = try await sealedRows(in: table)
    let keys = try storedKeys()
    for (id, sealed) in rows {
      let bytes = try? keys?.open(sealed, for: purpose)
      let record = try? bytes.flatMap { try decode(Wire(serializedBytes: $0)) }
      if let record { records.append(record) } else { unreadable.append(id) }
    }
    return (records, unreadable)
  }

  func save<Record>(
    _ changes: Changes<Record>, in table: String, sealedFor purpose: SealingPurpose,
    _ encode: (Record) -> some SwiftProtobuf.Message
  ) async throws where Record.ID == String {
    let keys = try await sealingKeys()
    let rows = try changes.updated.map { record in
      (id: record.id, sealed: try keys.seal(try encode(record).serializedBytes(), for: purpose))
    }
    try await save(sealed: rows, removing: changes.removed, in: table)
  }
}
