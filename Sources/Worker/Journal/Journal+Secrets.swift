import ClusterModel
import ClusterSecurity
import Foundation
import GRDB
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension Journal {
  /// - Returns: the secrets, and the ids of rows that cannot be opened because they or their key are damaged.
  func secrets() async throws -> (secrets: [NodeSecret], unreadable: [SecretValue.ID]) {
    let rows = try await sealedRows(in: "secret").map { (id: SecretValue.ID($0.id), sealed: $0.sealed) }
    let keys = try storedKeys()
    var (secrets, unreadable) = ([NodeSecret](), [SecretValue.ID]())
    for (id, sealed) in rows {
      let opened = try? keys.map { try NodeSecret(wire: Warren_V1_NodeSecret(serializedBytes: try $0.open(sealed, for: .secret(id)))) }
      if let opened { secrets.append(opened) } else { unreadable.append(id) }
    }
    return (secrets, unreadable)
  }

  /// Stores all of the changes or none.
  func save(secrets changes: Changes<NodeSecret>) async throws {
    let keys = try await sealingKeys()
    let rows = try changes.updated.map { secret in
      (id: secret.id.rawValue, sealed: try keys.seal(try secret.wire.serializedBytes(), for: .secret(secret.id)))
    }
    try await save(sealed: rows, removing: changes.removed.map(\.rawValue), in: "secret")
  }

  func sealedRows(in table: String) async throws -> [(id: String, sealed: [UInt8])] {
    try await database.read { database in
      try Row.fetchAll(database, sql: "SELECT id, sealed FROM \(table) ORDER BY id").map { row in
        (id: row["id"] as String, sealed: Array(row["sealed"] as Data))
      }
    }
  }

  func save(sealed rows: [(id: String, sealed: [UInt8])], removing removed: [String], in table: String) async throws {
    try await database.write { database in
      for id in removed { try database.execute(sql: "DELETE FROM \(table) WHERE id = ?", arguments: [id]) }
      let insert = try database.cachedStatement(sql: "INSERT OR REPLACE INTO \(table) VALUES (?, ?)")
      for row in rows { try insert.execute(arguments: [row.id, Data(row.sealed)]) }
    }
    // `secure_delete` zeroes old rows in the database, but the write-ahead log keeps its copies until it is truncated.
    // That fails while another process reads the journal; the next change tries again.
    _ = try? await database.writeWithoutTransaction { try $0.checkpoint(.truncate) }
  }

  /// Nil when the file is missing or damaged.
  func storedKeys() throws -> SealingKeyring? {
    try keyFile.read().flatMap { try? SealingKeyring(text: String(decoding: $0, as: UTF8.self)) }
  }

  /// On the database's queue, so that two tables that are written at once do not each make a key.
  func sealingKeys() async throws -> SealingKeyring {
    try await database.writeWithoutTransaction { _ in try self.storedKeys() ?? self.makeKeys() }
  }

  private func makeKeys() throws -> SealingKeyring {
    let keys = SealingKeyring()
    try keyFile.write(Array(keys.text.utf8))
    return keys
  }
}
