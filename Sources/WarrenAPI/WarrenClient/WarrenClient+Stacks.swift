package import ClusterModel
package import GRPCCore
package import WarrenProto

extension WarrenClient {
  /// - Throws: `notFound` when it has none.
  package func services(ofStack name: String, _ options: CallOptions) async throws -> [Warren_V1_Service] {
    let services = try await allServices(options).filter { $0.stack == name }
    if services.isEmpty { throw WarrenError.noStack(name) }
    return services
  }
}

extension Warren_V1_Service {
  package var stack: String? { spec.labels[ServiceSpec.stackLabel] }
}

extension WarrenError {
  package static func noStack(_ name: String) -> WarrenError { WarrenError(.notFound, "there is no stack \(name); see: warren stack list") }
}
