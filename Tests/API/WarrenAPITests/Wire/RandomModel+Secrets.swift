import ClusterModel

extension RandomModel {
  mutating func secret() -> ClusterSecret {
    var value = ClusterSecret(id: Identifier(text()), kind: pick(ClusterSecret.Kind.allCases), name: text())
    (value.version, value.versionCreatedAt, value.bindings) = (uint64(), time(), uint64())
    (value.isMemoryOnly, value.username) = (bool(), text())
    value.highestVersion = uint64()
    value.meta = meta()
    value.labels = labels()
    value.unknown = unknown()
    return value
  }

  mutating func secretValue() -> SecretValue {
    var value = SecretValue(secret: SecretID(text()), version: uint64(), sealedData: Array(text().utf8))
    (value.meta, value.fitsEnvironment, value.unknown) = (meta(), bool(), unknown())
    return value
  }

  mutating func nodeSecret() -> NodeSecret {
    var value = NodeSecret(
      id: Identifier(text()), kind: pick(ClusterSecret.Kind.allCases), name: text(),
      data: pick([nil, [], Array(text().utf8)]))
    (value.isMemoryOnly, value.username) = (bool(), text())
    return value
  }

  mutating func secretReferences() -> [SecretReference] {
    (0..<int(0...2)).map { _ in
      var value = SecretReference(name: text(), target: text(), mode: UInt32(int(0...0o777)))
      (value.uid, value.gid, value.secretID, value.version) = (
        UInt32(int(0...9)), UInt32(int(0...9)), SecretID(text()), uint64()
      )
      value.isOwnedByUser = bool()
      value.unknown = unknown()
      return value
    }
  }
}
