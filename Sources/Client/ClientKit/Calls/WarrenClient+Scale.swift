import ClusterModel
package import WarrenAPI
package import WarrenProto

extension WarrenClient {
  /// Changes only the number of replicas, and prints what that means for their data.
  package func scale(_ service: String, to replicas: Int, _ options: ClientSettings) async throws
    -> Warren_V1_UpdateServiceResponse
  {
    let request = Warren_V1_UpdateServiceRequest.with {
      $0.id = service
      $0.replicas = UInt32(replicas)
      $0.requestID = newRequestID()
    }
    let answer = try await call { try await $0.updateService(request, options: options.callOptions) }
    try [Finding](wire: answer.findings).printAboutData()
    return answer
  }
}
