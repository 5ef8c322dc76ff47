package import ClusterModel
package import WarrenAPI
import WarrenProto

/// Each call carries its own request id, so that a retry cannot apply it twice.
extension WarrenClient {
  package func createService(_ spec: ServiceSpec) async throws -> ClusterService {
    var request = Warren_V1_CreateServiceRequest()
    request.spec = spec.wire
    request.requestID = RequestRecord.ID.random().rawValue
    let response = try await call { [request] in try await $0.createService(request) }
    return try ClusterService(wire: response.service)
  }

  /// - Parameter version: the version that `spec` was derived from. If the service has changed since, the call fails
  ///   with a conflict. 0 skips the check.
  package func updateService(
    _ service: String, to spec: ServiceSpec, version: UInt64 = 0
  ) async throws -> ClusterService {
    var request = Warren_V1_UpdateServiceRequest()
    request.id = service
    request.version = version
    request.spec = spec.wire
    request.requestID = RequestRecord.ID.random().rawValue
    let response = try await call { [request] in try await $0.updateService(request) }
    return try ClusterService(wire: response.service)
  }

  package func deleteService(_ service: String) async throws -> ServiceID {
    var request = Warren_V1_DeleteServiceRequest()
    request.id = service
    request.requestID = RequestRecord.ID.random().rawValue
    let response = try await call { [request] in try await $0.deleteService(request) }
    return ServiceID(response.id)
  }
}
