package import ClusterModel
package import ClusterSecurity
package import ClusterStore

/// Encrypts ("seals") secret values for the store, and decrypts ("opens") them.
package struct SecretSealer: Sendable {
  package let keys: @Sendable () throws -> SealingKeyring

  /// - Parameter keys: returns this manager's sealing keys, or throws if it has none.
  package init(keys: @escaping @Sendable () throws -> SealingKeyring) { self.keys = keys }

  /// The sealer of a manager that has no sealing keys, which always throws.
  package static let unavailable = SecretSealer {
    throw WarrenError(.failedPrecondition, "this manager has no sealing keys; see its log, or ask another manager")
  }

  /// Seals `data` as the value of the secret's current version.
  package func seal(_ data: [UInt8], as secret: ClusterSecret, in view: StoreView) throws -> SecretValue {
    let sealed = try keys().shared(in: view).seal(data, for: .secret(secret.currentValue))
    var value = SecretValue(secret: secret.id, version: secret.version, sealedData: sealed)
    value.fitsEnvironment = SecretValue.fitsEnvironment(data)
    return value
  }

  /// Decrypts a value. Needs no secret object, because a stack's history may keep a value after its secret is pruned.
  package func data(of value: SecretValue) throws -> [UInt8] {
    try keys().open(value.sealedData, for: .secret(value.id))
  }

  /// - Throws: `dataLoss` when the store lacks the value or it is damaged.
  package func open(_ id: SecretValue.ID, in view: StoreView) throws -> NodeSecret {
    guard let value = view.secretValue(id), let secret = view.secret(value.secret) else {
      throw WarrenError(.dataLoss, "the secret value \(id) is missing from the store; update the secret")
    }
    var opened = NodeSecret(id: id, kind: secret.kind, name: secret.name, data: try data(of: value))
    (opened.isMemoryOnly, opened.username) = (secret.isMemoryOnly, secret.username)
    return opened
  }
}

extension SealingKeyring {
  /// Returns a keyring that encrypts with the key that protects the CA's private key, which every manager has. A newly
  /// promoted manager's first key exists only on that node, so other managers could not decrypt with it.
  package func shared(in view: StoreView) -> SealingKeyring {
    view.cluster?.authority.map { sealing(like: $0.sealedKey) } ?? self
  }
}
