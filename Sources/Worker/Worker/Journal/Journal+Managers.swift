package import ClusterModel
import GRDB

extension Journal {
  /// Returns the last list of managers that the cluster sent, or an empty list if it never sent one.
  package func managers() async throws -> [ManagerAddress] {
    try await database.read { database in
      try Row.fetchAll(database, sql: "SELECT node, address, weight FROM manager ORDER BY node, address").map { row in
        ManagerAddress(node: NodeID(row["node"]), address: row["address"], weight: row["weight"])
      }
    }
  }

  /// Returns the highest `Cluster.founder` that the worker has seen. That value identifies the newest Raft group.
  package func founder() async throws -> UInt64 {
    try await database.read { database in
      try Int64.fetchOne(database, sql: "SELECT number FROM founder").map { UInt64(bitPattern: $0) } ?? 0
    }
  }

  package func save(founder: UInt64) async throws {
    try await database.write { database in
      try database.execute(sql: "INSERT OR REPLACE INTO founder VALUES (1, ?)", arguments: [Int64(bitPattern: founder)])
    }
  }

  package func save(managers: [ManagerAddress]) async throws {
    try await database.write { database in
      try database.execute(sql: "DELETE FROM manager")
      for manager in managers {
        try database.execute(
          sql: "INSERT OR REPLACE INTO manager (address, node, weight) VALUES (?, ?, ?)",
          arguments: [manager.address, manager.node.rawValue, manager.weight])
      }
    }
  }
}
