import ClusterModel
package import GRPCCore
package import WarrenProto

extension WarrenClient {
  package func apply(
    _ request: Warren_V1_ApplyServicesRequest, isDryRun: Bool, _ options: CallOptions
  ) async throws -> Warren_V1_ApplyServicesResponse {
    var request = request
    request.dryRun = isDryRun
    request.requestID = newRequestID()
    return try await call { [request] in try await $0.applyServices(request, options: options) }
  }

  package func stack(_ name: String, _ options: CallOptions) async throws -> Warren_V1_GetStackResponse {
    try await call { try await $0.getStack(.with { $0.name = name }, options: options) }
  }

  /// - Parameters:
  ///   - current: the number of the deploy that the caller believes is current. If it no longer is, the call fails with
  ///     a conflict.
  ///   - deploy: the number of the deploy to roll back to; nil for the previous deploy.
  package func rollBackStack(
    _ name: String, from current: UInt64, to deploy: UInt64?, _ options: CallOptions
  ) async throws -> Warren_V1_RollBackStackResponse {
    let request = Warren_V1_RollBackStackRequest.with {
      $0.name = name
      $0.from = current
      $0.to = deploy ?? 0
      $0.requestID = newRequestID()
    }
    return try await call { try await $0.rollBackStack(request, options: options) }
  }

  /// - Throws: `notFound` if the stack has no services.
  package func services(ofStack name: String, _ options: CallOptions) async throws -> [Warren_V1_Service] {
    let services = try await allServices(stack: name, options)
    guard services.isEmpty else { return services }
    throw WarrenError(missing: .stack(name), "there is no stack \(name)", see: "warren stack list")
      .suggesting(Set(try await allServices(options).compactMap(\.stack)), for: name)
  }
}

extension Warren_V1_Service {
  package var stack: String? { spec.labels[ServiceSpec.stackLabel] }
  /// Whether `compose run` or `compose up --no-start` created the service, and the service has never been started.
  package var wasNeverStarted: Bool { waitsToStart && control.stopped }
}

extension [Warren_V1_Service] {
  /// The stack that all of these services belong to, if there is one.
  package var commonStack: String? { allSatisfy { $0.stack == first?.stack } ? first?.stack : nil }
}

extension Warren_V1_DeployProblem {
  package var text: String { complete ? message : "\(name) \(message)" }
}
