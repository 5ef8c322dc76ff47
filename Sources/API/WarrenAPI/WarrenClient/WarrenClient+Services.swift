package import ClusterModel
package import GRPCCore
import SwiftProtobuf
package import WarrenProto

extension WarrenClient {
  package func service(_ name: String, _ options: CallOptions) async throws -> Warren_V1_Service {
    try await call { try await $0.getService(.with { $0.id = name }, options: options) }.service
  }

  package func delete(_ service: Warren_V1_Service, isDown: Bool = false, _ options: CallOptions) async throws
    -> Warren_V1_DeleteServiceResponse
  {
    let request = Warren_V1_DeleteServiceRequest.with {
      $0.down = isDown
      $0.id = service.id
      $0.requestID = newRequestID()
    }
    return try await call { try await $0.deleteService(request, options: options) }
  }

  package func changeRollout(
    _ name: String, _ action: Warren_V1_ChangeRolloutRequest.OneOf_Action, _ options: CallOptions
  ) async throws -> Warren_V1_ChangeRolloutResponse {
    var request = Warren_V1_ChangeRolloutRequest()
    request.id = name
    request.action = action
    request.requestID = newRequestID()
    return try await call { [request] in try await $0.changeRollout(request, options: options) }
  }

  /// - Parameter grace: overrides each service's stop timeout.
  package func control(
    _ action: Warren_V1_ControlServicesRequest.Action, services: [String] = [], stack: String = "",
    grace: Duration? = nil,
    signal: String = "", _ options: CallOptions
  ) async throws -> [Warren_V1_Service] {
    let request = Warren_V1_ControlServicesRequest.with {
      $0.services = services
      $0.stack = stack
      $0.action = action
      if let grace { $0.grace = grace.wire }
      $0.signal = signal
      $0.requestID = newRequestID()
    }
    return try await call { try await $0.controlServices(request, options: options) }.services
  }

  package func scaleService(
    _ service: String, to replicas: UInt32
  ) async throws -> (service: ClusterService, previousReplicas: Int) {
    var request = Warren_V1_UpdateServiceRequest()
    request.id = service
    request.replicas = replicas
    request.requestID = newRequestID()
    let response = try await call { [request] in try await $0.updateService(request) }
    return (try ClusterService(wire: response.service), Int(response.previousReplicas))
  }
}
