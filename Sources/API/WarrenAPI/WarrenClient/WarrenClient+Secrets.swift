package import ClusterModel
package import GRPCCore
package import WarrenProto

extension WarrenClient {
  package func secret(
    _ kind: ClusterSecret.Kind, _ name: String, _ options: CallOptions
  ) async throws -> Warren_V1_GetSecretByNameResponse {
    try await call { try await $0.getSecretByName(.with { ($0.kind, $0.name) = (kind.wire, name) }, options: options) }
  }

  /// All secrets of this kind, sorted by name.
  package func allSecrets(_ kind: ClusterSecret.Kind, _ options: CallOptions) async throws -> [Warren_V1_Secret] {
    var request = Warren_V1_ListSecretsRequest.with { $0.kind = kind.wire }
    return try await allItems(of: \.secrets, next: \.nextPageToken) { page in
      request.page = page
      return try await call { try await $0.listSecrets(request, options: options) }
    }.sorted(on: \.name)
  }

  package func deleteSecret(
    _ kind: ClusterSecret.Kind, _ name: String, _ options: CallOptions
  ) async throws -> Warren_V1_DeleteSecretResponse {
    let request = Warren_V1_DeleteSecretRequest.with {
      $0.kind = kind.wire
      $0.id = name
      $0.requestID = newRequestID()
    }
    return try await call { try await $0.deleteSecret(request, options: options) }
  }

  /// Returns the spec with each unversioned secret reference set to the secret's current version, as a manager would
  /// store it.
  package func pinningSecrets(of spec: ServiceSpec, _ options: CallOptions) async throws -> ServiceSpec {
    var current: [ClusterSecret.Kind: [String: ClusterSecret]] = [:]
    for (use, reference) in spec.task.container.secretReferences where !reference.isPinned {
      let found = try await secret(use.kind, reference.name, options).secret
      current[use.kind, default: [:]][reference.name] = try ClusterSecret(wire: found)
    }
    var spec = spec
    spec.task.container.updateSecretReferences { use, reference in
      if !reference.isPinned, let secret = current[use.kind]?[reference.name] { reference.pin(to: secret) }
    }
    return spec
  }
}
