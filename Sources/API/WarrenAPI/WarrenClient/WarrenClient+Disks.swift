package import ClusterModel
import GRPCCore
package import WarrenProto

extension WarrenClient {
  /// - Parameter node: the node whose disks to measure; nil for all workers.
  package func measureDisks(_ query: DiskQuery, on node: String? = nil) async throws -> [Warren_V1_DiskReport] {
    var request = query.wire
    request.node = node ?? ""
    let options = CallOptions.limited(to: query.timeLimit + .seconds(60))
    return try await call { try await $0.measureDisks(request, options: options).reports }
  }
}
