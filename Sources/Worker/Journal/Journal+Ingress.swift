import ClusterModel
import ClusterSecurity
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension Journal {
  /// - Returns: the records, and the ids of rows that cannot be opened. A manager sends those again.
  func ingressRecords() async throws -> (records: [IngressRecord], unreadable: [String]) {
    var records: [IngressRecord] = []
    var unreadable: [String] = []
    let rows = try await sealedRows(in: "ingress")
    let keys = try storedKeys()
    for (id, sealed) in rows {
      let bytes = try? keys?.open(sealed, for: .ingressRecord)
      let record = try? bytes.flatMap { IngressRecord(wire: try Warren_V1_IngressRecord(serializedBytes: $0)) }
      if let record { records.append(record) } else { unreadable.append(id) }
    }
    return (records, unreadable)
  }

  func save(ingress changes: Changes<IngressRecord>) async throws {
    let keys = try await sealingKeys()
    let rows = try changes.updated.map { record in
      (id: record.id, sealed: try keys.seal(try record.wire.serializedBytes(), for: .ingressRecord))
    }
    try await save(sealed: rows, removing: changes.removed, in: "ingress")
  }
}
