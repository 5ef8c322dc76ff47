package import ClusterModel
import GRPCCore
package import WarrenProto

extension Warren_V1_WarrenAPI.ClientProtocol {
  /// Asks the leader to check that other nodes can reach this node on the fallback for one of Warren's own ports.
  /// - Throws: `failedPrecondition` if Warren must keep the default port, so that no container can publish it.
  package func requireSecondPort(_ port: OwnPort, of node: NodeID) async throws {
    let options = CallOptions.limited(to: .seconds(20))
    var request = Warren_V1_CheckSecondPortRequest()
    request.nodeID = node.rawValue
    request.port = port.wire
    do { _ = try await checkSecondPort(request, options: options) } catch let error as RPCError {
      throw WarrenError(error)
    }
  }
}
