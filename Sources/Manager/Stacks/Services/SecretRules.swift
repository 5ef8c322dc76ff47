package import ClusterModel
package import ClusterStore
import Consensus
import ManagerCore
import Orchestration

/// Keeps services and the secrets that they use consistent with each other.
package enum SecretRules {
  /// Returns the template with each secret reference pinned to a stored version, by default the current one.
  /// - Parameter previous: the service's template before this change.
  /// - Throws: `notFound` for a secret that does not exist; `failedPrecondition` for one that cannot be used that way.
  package static func bindSecrets(
    of template: TaskSpec, previous: TaskSpec? = nil, in transaction: inout StoreTransaction
  ) throws -> TaskSpec {
    var template = template
    let bound = previous?.container.secretReferences ?? []
    try template.container.updateSecretReferences { use, reference in
      if !reference.isPinned { reference.pin(to: try transaction.view.findSecret(use.kind, reference.name)) }
      if bound.contains(where: { $0 == (use, reference) }) { return }
      guard var secret = transaction.view.secret(use.kind, named: reference.name), secret.id == reference.secretID,
        let value = transaction.view.secretValue(reference.valueID)
      else {
        throw WarrenError(
          .failedPrecondition,
          "version \(reference.version) of \(use.kind.noun) \(reference.name) has been deleted; nothing was changed; "
            + "use the current one with 'warren service update'")
      }
      if use == .environment { try checkEnvironment(secret, value) }
      secret.bindings += 1
      try transaction.put(secret)
    }
    return template
  }

  /// Stores a secret, together with its value if the value is new, and drops the secret's unused versions.
  /// - Throws: `failedPrecondition` if a service uses the secret as an environment variable, and the new value is not
  ///   valid for that.
  package static func put(_ secret: ClusterSecret, value: SecretValue?, in transaction: inout StoreTransaction) throws {
    let view = transaction.view
    let retained = SecretUsage.retainedValues(in: view)
    if let current = value ?? view.secretValue(secret.currentValue) {
      for service in view.services
      where !service.deleting && service.spec.task.container.secretEnv.contains(where: { $0.secretID == secret.id }) {
        do { try checkEnvironment(secret, current) } catch {
          throw WarrenError(error.code, "service \(service.spec.name): \(error.message)")
        }
      }
    }
    try transaction.put(secret)
    if let value { try transaction.put(value) }
    try removeValues(of: secret, keeping: retained.union([secret.currentValue]), in: &transaction)
  }

  /// Rolls the secret's current version out to as many outdated services as fit in one transaction.
  /// - Parameter done: services that an earlier batch updated. They are skipped even if they have rolled back since.
  /// - Returns: the changed services; empty when none are left.
  package static func rollOut(
    _ id: SecretID, skipping done: Set<ServiceID>, now: Timestamp, in transaction: inout StoreTransaction
  ) throws -> [ServiceID] {
    guard let secret = transaction.view.secret(id) else { return [] }
    // Leave room in the transaction for the secret's new value.
    var budget = TransactionBudget(bytes: maximumCommandSize - ClusterSecret.Kind.config.maximumBytes - (64 << 10))
    var changed: [ServiceID] = []
    for serviceID in transaction.view.services.map(\.id) where !done.contains(serviceID) {
      guard let old = transaction.view.service(serviceID), !old.deleting else { continue }
      var service = old
      var template = service.spec.task
      template.container.updateSecretReferences { _, reference in
        if reference.secretID == id { reference.pin(to: secret) }
      }
      guard template != service.spec.task else { continue }
      service.update(to: template, at: now)
      guard budget.take(service) else { break }
      try transaction.put(service)
      try AwaitedJobs.followUpdate(ofJob: old, to: service, in: &transaction)
      changed.append(service.id)
    }
    if secret.meta.version != 0 { try transaction.check(secret) }
    return changed
  }

  /// Removes a secret and all its versions.
  /// - Throws: `failedPrecondition` naming the services that use it.
  package static func delete(_ secret: ClusterSecret, in transaction: inout StoreTransaction) throws {
    if let users = SecretUsage.secretUsers(in: transaction.view)[secret.id] {
      throw WarrenError(
        .failedPrecondition,
        "\(secret.kind.noun) \(secret.name) is in use by \(users.count == 1 ? "service" : "services") "
          + "\(users.joined(separator: ", ")); nothing was deleted; remove it there first with 'warren service update'")
    }
    let certificates = SecretUsage.certificateNames(using: secret, in: transaction.view)
    guard certificates.isEmpty else {
      throw WarrenError(
        .failedPrecondition,
        "secret \(secret.name) is needed to renew certificate \(certificates.abridgedList); nothing was deleted; "
          + "delete the certificate first, or add it again with another secret")
    }
    try removeValues(of: secret, keeping: [], in: &transaction)
    try transaction.remove(secret)
  }

  /// Removes an unused secret, but keeps the values that a stack's rollback would need.
  static func prune(_ secret: ClusterSecret, in transaction: inout StoreTransaction) throws {
    try removeValues(of: secret, keeping: SecretUsage.valuesOfDeploys(in: transaction.view), in: &transaction)
    try transaction.remove(secret)
  }

  static func removeUnusedValues(among ids: [SecretValue.ID], in transaction: inout StoreTransaction) throws {
    if ids.isEmpty { return }
    let view = transaction.view
    let retained = SecretUsage.retainedValues(in: view)
    let deployed = SecretUsage.valuesOfDeploys(in: view)
    for value in Set(ids).compactMap(view.secretValue) where !deployed.contains(value.id) {
      let isUsed = view.secret(value.secret).map { $0.currentValue == value.id || retained.contains(value.id) }
      if isUsed != true { try transaction.remove(value) }
    }
  }

  private static func removeValues(
    of secret: ClusterSecret, keeping kept: Set<SecretValue.ID>, in transaction: inout StoreTransaction
  ) throws {
    for value in transaction.view.secretValues where value.secret == secret.id && !kept.contains(value.id) {
      try transaction.remove(value)
    }
  }

  private static func checkEnvironment(_ secret: ClusterSecret, _ value: SecretValue) throws(WarrenError) {
    let limit = ByteCount.text(Int64(SecretValue.maximumEnvironmentBytes))
    let reason =
      secret.isMemoryOnly
      ? "it is --no-offline, and containerd writes a container's environment to disk"
      : value.fitsEnvironment ? nil : "its value is not UTF-8 text of at most \(limit) without NUL bytes"
    guard let reason else { return }
    throw WarrenError(
      .failedPrecondition,
      "secret \(secret.name) cannot be an environment variable; \(reason); mount it with --secret instead")
  }
}
