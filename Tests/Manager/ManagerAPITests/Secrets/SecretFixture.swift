import ClusterModel
import Foundation
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import ManagerCore
@testable import ManagerTestKit

/// A manager with sealing keys, and an administrator's client.
struct SecretFixture: Sendable {
  let network: NetworkFixture
  let client: WarrenClient

  var store: ClusterStore { network.store }
  var sealer: SecretSealer { SecretSealer { [keys = network.keys] in keys } }

  static func run(_ body: @Sendable (SecretFixture) async throws -> Void) async throws {
    try await NetworkFixture.run { network in
      try await WarrenClient.connected(to: network.socketPath) {
        try await body(SecretFixture(network: network, client: $0))
      }
    }
  }

  @discardableResult
  func create(
    _ name: String, _ value: String, kind: ClusterSecret.Kind = .secret,
    _ change: (inout Warren_V1_CreateSecretRequest) -> Void = { _ in }
  ) async throws -> Warren_V1_Secret {
    var request = Warren_V1_CreateSecretRequest.with {
      ($0.kind, $0.name, $0.data) = (kind.wire, name, Data(value.utf8))
    }
    change(&request)
    return try await client.call { [request] in try await $0.createSecret(request) }.secret
  }

  @discardableResult
  func update(
    _ name: String, _ value: String?, kind: ClusterSecret.Kind = .secret,
    _ change: (inout Warren_V1_UpdateSecretRequest) -> Void = { _ in }
  ) async throws -> Warren_V1_UpdateSecretResponse {
    var request = Warren_V1_UpdateSecretRequest.with { ($0.kind, $0.name) = (kind.wire, name) }
    if let value { request.data = Data(value.utf8) }
    change(&request)
    return try await client.call { [request] in try await $0.updateSecret(request) }
  }

  func delete(_ name: String, kind: ClusterSecret.Kind = .secret) async throws {
    _ = try await client.call { try await $0.deleteSecret(.with { ($0.kind, $0.id) = (kind.wire, name) }) }
  }

  static func spec(_ name: String, secret: String) -> ServiceSpec {
    var spec = APIFixture.spec(name)
    spec.task.container.secrets = [SecretReference(name: secret, target: "/run/secrets/\(secret)", mode: 0o444)]
    return spec
  }

  func rollBack(_ service: String) async throws {
    _ = try await client.call { try await $0.changeRollout(.with { ($0.id, $0.rollBackTo) = (service, 0) }) }
  }

  /// The value that the service's template gives to new tasks.
  func value(of service: String) throws -> String {
    let reference = try #require(store.view.service(named: service)?.spec.task.container.secretReferences.first)
      .reference
    return String(decoding: try sealer.open(reference.valueID, in: store.view).data ?? [], as: UTF8.self)
  }

  func completeRollout(of name: String) async throws {
    try await store.update { transaction in
      var service = try #require(transaction.view.service(named: name))
      service.rollout?.state = .completed
      try transaction.put(service)
    }
  }

  func putNode(_ id: NodeID, _ role: ClusterNode.Role, level: FeatureLevel = .current) async throws {
    try await store.update { transaction in
      var node =
        transaction.view.node(id) ?? ClusterNode(id: id, roles: [role], description: NodeDescription(hostname: "\(id)"))
      (node.description.featureLevel, node.state) = (level, .ready)
      try transaction.put(node)
    }
  }
}
