import ClusterModel
import ClusterSecurity
import Foundation
import GRDB
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// The tables whose rows are an id and a protobuf message.
extension Journal {
  struct Rows<Record: Identifiable & Equatable & Sendable>: Sendable where Record.ID: Sendable {
    struct Contents {
      var records: [Record] = []
      /// The encrypted rows that cannot be decrypted, because the row or the key is damaged.
      var unreadable: [Record.ID] = []
    }

    /// Reads all rows. An unreadable row is skipped; a manager sends it again.
    let read: @Sendable () async throws -> Contents
    let write: @Sendable (Changes<Record>) async throws -> Void
  }

  var network: Rows<NetworkRecord> { plain("network", encode: \.wire, decode: NetworkRecord.init(wire:)) }
  var catalog: Rows<CatalogRecord> { plain("catalog", encode: \.wire, decode: CatalogRecord.init(wire:)) }
  var backupRecords: Rows<BackupRecord> { plain("backup_record", encode: \.wire, decode: BackupRecord.init(wire:)) }

  var secrets: Rows<NodeSecret> {
    sealed("secret", id: { SecretValue.ID($0) }, for: { .secret($0) }, encode: \.wire, decode: NodeSecret.init(wire:))
  }

  var ingress: Rows<IngressRecord> {
    sealed("ingress", id: { $0 }, for: { _ in .ingressRecord }, encode: \.wire, decode: IngressRecord.init(wire:))
  }

  var backupPlans: Rows<BackupPlan> {
    sealed("backup_plan", id: { $0 }, for: { _ in .backupPlan }, encode: \.wire, decode: BackupPlan.init(wire:))
  }

  var standbyPlans: Rows<StandbyPlan> {
    sealed("standby_plan", id: { $0 }, for: { _ in .standbyPlan }, encode: \.wire, decode: StandbyPlan.init(wire:))
  }

  private func plain<Record, Wire: Message>(
    _ table: String, encode: @escaping @Sendable (Record) -> Wire, decode: @escaping @Sendable (Wire) -> Record?
  ) -> Rows<Record> {
    Rows {
      let bodies = try await self.database.read { try Data.fetchAll($0, sql: "SELECT body FROM \(table)") }
      return .init(records: bodies.compactMap { try? decode(Wire(serializedBytes: $0)) })
    } write: { changes in
      try await self.save(changes, in: table) { try encode($0).serializedData() }
    }
  }

  private func sealed<Record, Wire: Message>(
    _ table: String, id: @escaping @Sendable (String) -> Record.ID,
    for purpose: @escaping @Sendable (Record.ID) -> SealingPurpose,
    encode: @escaping @Sendable (Record) -> Wire, decode: @escaping @Sendable (Wire) throws -> Record?
  ) -> Rows<Record> {
    Rows {
      let rows = try await self.database.read { database in
        try Row.fetchAll(database, sql: "SELECT id, sealed FROM \(table) ORDER BY id").map { row in
          (id: id(row["id"]), sealed: Array(row["sealed"] as Data))
        }
      }
      let keys = try self.storedKeys()
      var contents = Rows<Record>.Contents()
      for row in rows {
        let bytes = try? keys?.open(row.sealed, for: purpose(row.id))
        let record = try? bytes.flatMap { try decode(Wire(serializedBytes: $0)) }
        if let record { contents.records.append(record) } else { contents.unreadable.append(row.id) }
      }
      return contents
    } write: { changes in
      // Get the key on the database's queue, so that concurrent writes to two tables cannot create two keys.
      let keys = try await self.database.writeWithoutTransaction { _ in try self.storedKeys() ?? self.makeKeys() }
      try await self.save(changes, in: table) { Data(try keys.seal(encode($0).serializedBytes(), for: purpose($0.id))) }
      // `secure_delete` zeroes old rows in the database, but the write-ahead log keeps its copies until the log is
      // truncated. Truncation fails while another process reads the journal; the next change tries again.
      await self.emptyWriteAheadLog()
    }
  }

  private func save<Record>(_ changes: Changes<Record>, in table: String, body: (Record) throws -> Data) async throws {
    let rows = try changes.updated.map { (id: "\($0.id)", body: try body($0)) }
    try await database.write { [removed = changes.removed.map { "\($0)" }] database in
      for id in removed { try database.execute(sql: "DELETE FROM \(table) WHERE id = ?", arguments: [id]) }
      let insert = try database.cachedStatement(sql: "INSERT OR REPLACE INTO \(table) VALUES (?, ?)")
      for row in rows { try insert.execute(arguments: [row.id, row.body]) }
    }
  }

  /// Returns the sealing keys, or nil when their file is missing or damaged.
  private func storedKeys() throws -> SealingKeyring? {
    try keyFile.read().flatMap { try? SealingKeyring(text: String(decoding: $0, as: UTF8.self)) }
  }

  private func makeKeys() throws -> SealingKeyring {
    let keys = SealingKeyring()
    try keyFile.write(Array(keys.text.utf8))
    return keys
  }
}
