import ClusterModel
import Foundation
import GRDB
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// The node's views of the cluster. A row that cannot be read is left out; a manager sends it again.
extension Journal {
  func networkRecords() async throws -> [NetworkRecord] { try await messages(in: "network").compactMap(NetworkRecord.init(wire:)) }
  func catalogRecords() async throws -> [CatalogRecord] { try await messages(in: "catalog").compactMap(CatalogRecord.init(wire:)) }

  func save(network changes: Changes<NetworkRecord>) async throws { try await save(changes, in: "network", \.wire) }
  func save(catalog changes: Changes<CatalogRecord>) async throws { try await save(changes, in: "catalog", \.wire) }

  func messages<Body: Message>(in table: String) async throws -> [Body] {
    try await database.read { try Data.fetchAll($0, sql: "SELECT body FROM \(table)") }.compactMap { try? Body(serializedBytes: $0) }
  }

  /// Stores all of the changes or none.
  func save<Record>(_ changes: Changes<Record>, in table: String, _ body: (Record) -> some Message) async throws {
    let rows = try changes.updated.map { (id: "\($0.id)", body: try body($0).serializedData()) }
    try await database.write { [removed = changes.removed.map { "\($0)" }] database in
      for id in removed { try database.execute(sql: "DELETE FROM \(table) WHERE id = ?", arguments: [id]) }
      let insert = try database.cachedStatement(sql: "INSERT OR REPLACE INTO \(table) VALUES (?, ?)")
      for row in rows { try insert.execute(arguments: [row.id, row.body]) }
    }
  }
}
