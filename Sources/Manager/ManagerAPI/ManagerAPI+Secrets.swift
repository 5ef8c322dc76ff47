import ClusterModel
import ClusterStore
import FoundationEssentials
package import GRPCCore
import ManagerCore
import Stacks
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

/// Secrets, configs and registry logins. Only a config's value is ever returned.
extension ManagerAPI {
  var sealer: SecretSealer { nodes.map { SecretSealer(keys: $0.sealingKeys) } ?? .unavailable }

  package func createSecret(
    request: Warren_V1_CreateSecretRequest, context: ServerContext
  ) async throws -> Warren_V1_CreateSecretResponse {
    var secret = ClusterSecret(id: .random(), kind: try ClusterSecret.Kind(wire: request.kind), name: request.name)
    (secret.labels, secret.isMemoryOnly, secret.username) = (request.labels, request.noOffline, request.username)
    secret.versionCreatedAt = store.now()
    try secret.validate(size: request.data.count)
    let id = try await once("CreateSecret", request.requestID) { transaction in
      if transaction.view.secret(secret.kind, named: secret.name) != nil {
        throw WarrenError(
          .alreadyExists,
          "\(secret.kind.noun) \(secret.name) exists already; give it a new value with 'warren \(secret.kind) update', "
            + "or choose another name")
      }
      try SecretRules.put(
        secret, value: try sealer.seal(Array(request.data), as: secret, in: transaction.view), in: &transaction)
      return secret.id.rawValue
    }
    return try .with { $0.secret = try store.view.findSecret(secret.kind, id).wire }
  }

  /// Stores a new version of the secret and rolls it out to its services in batches. The first batch starts in the same
  /// transaction. If a later batch fails to start, repeating the call starts it.
  package func updateSecret(
    request: Warren_V1_UpdateSecretRequest, context: ServerContext
  ) async throws -> Warren_V1_UpdateSecretResponse {
    let kind = try ClusterSecret.Kind(wire: request.kind)
    var (id, rolled) = try await store.update { transaction -> (SecretID, [ServiceID]) in
      let id: SecretID
      if let record = try transaction.outcome(of: "UpdateSecret", requestID: request.requestID) {
        id = SecretID(record.objectID)
      } else {
        id = try apply(request, to: try transaction.view.findSecret(kind, request.name), in: &transaction)
        try transaction.remember("UpdateSecret", requestID: request.requestID, object: id.rawValue)
      }
      return (id, request.hasData ? try SecretRules.rollOut(id, skipping: [], now: store.now(), in: &transaction) : [])
    }
    var done: Set<ServiceID> = []
    while !rolled.isEmpty {
      done.formUnion(rolled)
      rolled = try await store.update { try SecretRules.rollOut(id, skipping: done, now: store.now(), in: &$0) }
    }
    let view = store.view
    let secret = Self.answer(try view.findSecret(kind, id.rawValue), SecretUsage.secretUsers(in: view))
    let rolling = secret.services.compactMap(view.service(named:)).filter {
      done.contains($0.id) ? $0.rollout != nil : $0.isRolling
    }
    return .with {
      $0.secret = secret
      if request.hasData { $0.services = rolling.map { serviceAnswer($0, in: view, isListed: true) } }
    }
  }

  private func apply(
    _ request: Warren_V1_UpdateSecretRequest, to old: ClusterSecret, in transaction: inout StoreTransaction
  ) throws -> SecretID {
    var secret = old
    for key in request.removedLabels { secret.labels[key] = nil }
    secret.labels.merge(request.labels) { $1 }
    if request.hasNoOffline { secret.isMemoryOnly = request.noOffline }
    if request.hasUsername {
      guard request.hasData else {
        throw WarrenError(.invalidArgument, "a user name is given without a password; give both")
      }
      secret.username = request.username
    }
    try secret.validate(size: request.data.count)
    var value: SecretValue?
    if request.hasData {
      let data = Array(request.data)
      // A stored value that can no longer be decrypted counts as different, and is replaced.
      if secret.username != old.username || (try? sealer.open(old.currentValue, in: transaction.view))?.data != data {
        secret.version = old.nextVersion
        secret.versionCreatedAt = store.now()
        value = try sealer.seal(data, as: secret, in: transaction.view)
      }
    }
    try SecretRules.put(secret, value: value, in: &transaction)
    return secret.id
  }

  package func getSecretByName(
    request: Warren_V1_GetSecretByNameRequest, context: ServerContext
  ) async throws -> Warren_V1_GetSecretByNameResponse {
    let view = try await currentView()
    let secret = try view.findSecret(try ClusterSecret.Kind(wire: request.kind), request.name)
    return try .with {
      $0.secret = Self.answer(secret, SecretUsage.secretUsers(in: view))
      if secret.kind == .config { $0.data = Data(try sealer.open(secret.currentValue, in: view).data ?? []) }
    }
  }

  package func deleteSecret(
    request: Warren_V1_DeleteSecretRequest, context: ServerContext
  ) async throws -> Warren_V1_DeleteSecretResponse {
    let kind = try ClusterSecret.Kind(wire: request.kind)
    let id = try await once("DeleteSecret", request.requestID) { transaction in
      let secret = try transaction.view.findSecret(kind, request.id)
      try SecretRules.delete(secret, in: &transaction)
      return secret.id.rawValue
    }
    return .with { $0.id = id }
  }

  package func listSecrets(
    request: Warren_V1_ListSecretsRequest, context: ServerContext
  ) async throws -> Warren_V1_ListSecretsResponse {
    let kind = try ClusterSecret.Kind(wire: request.kind)
    let view = try await currentView()
    let users = SecretUsage.secretUsers(in: view)
    let secrets = view.secrets.filter { $0.kind == kind }
    let (page, next) = try Pager(request.page).page(secrets, by: \.id.rawValue, wire: { Self.answer($0, users) })
    return .with { ($0.secrets, $0.nextPageToken) = (page, next) }
  }

  private static func answer(_ secret: ClusterSecret, _ users: [SecretID: [String]]) -> Warren_V1_Secret {
    var answer = secret.wire
    answer.services = users[secret.id] ?? []
    answer.bindings = 0
    return answer
  }
}
