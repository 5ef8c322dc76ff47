import ClusterModel
import ClusterSecurity
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension Journal {
  func ingressRecords() async throws -> (records: [IngressRecord], unreadable: [String]) {
    try await sealedRecords(in: "ingress", for: .ingressRecord) { IngressRecord(wire: $0) }
  }

  func save(ingress changes: Changes<IngressRecord>) async throws {
    try await save(changes, in: "ingress", sealedFor: .ingressRecord, \.wire)
  }
}
