package import ClusterModel
import FoundationEssentials
package import WarrenProto

extension ClusterSecret.Kind {
  package init(wire: Warren_V1_SecretKind) throws(WarrenError) {
    try self.init(wire: wire, default: .secret, field: "SecretKind")
  }

  package var wire: Warren_V1_SecretKind { Warren_V1_SecretKind(self) }

  package var eventKind: Warren_V1_ObjectKind {
    switch self {
    case .secret: .secret
    case .config: .config
    case .registry: .registry
    }
  }
}

extension ClusterSecret {
  package init(wire: Warren_V1_Secret) throws(WarrenError) {
    self.init(id: SecretID(wire.id), kind: try Kind(wire: wire.kind), name: wire.name)
    meta = Meta(wire: wire.meta)
    labels = wire.labels
    version = wire.version
    highestVersion = wire.highestVersion
    versionCreatedAt = Timestamp(wire: wire.versionCreatedAt)
    isMemoryOnly = wire.noOffline
    username = wire.username
    bindings = wire.bindings
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_Secret {
    .with {
      $0.id = id.rawValue
      $0.meta = meta.wire
      $0.kind = kind.wire
      $0.name = name
      $0.labels = labels
      $0.version = version
      $0.highestVersion = highestVersion
      $0.versionCreatedAt = versionCreatedAt.wire
      $0.noOffline = isMemoryOnly
      $0.username = username
      $0.bindings = bindings
      $0.restore(unknown)
    }
  }
}

extension SecretValue {
  package init(wire: Warren_V1_SecretValue) {
    self.init(secret: SecretID(wire.secretID), version: wire.version, sealedData: Array(wire.sealedData))
    meta = Meta(wire: wire.meta)
    fitsEnvironment = wire.fitsEnvironment
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_SecretValue {
    .with {
      $0.secretID = secret.rawValue
      $0.meta = meta.wire
      $0.version = version
      $0.sealedData = Data(sealedData)
      $0.fitsEnvironment = fitsEnvironment
      $0.restore(unknown)
    }
  }
}

extension SecretReference {
  init(wire: Warren_V1_SecretReference) {
    self.init(name: wire.name, target: wire.target, mode: wire.mode)
    (uid, gid) = (wire.uid, wire.gid)
    isOwnedByUser = wire.ownedByUser
    (secretID, version) = (SecretID(wire.secretID), wire.version)
    unknown = UnknownFields(of: wire)
  }

  var wire: Warren_V1_SecretReference {
    .with {
      $0.name = name
      $0.target = target
      $0.uid = uid
      $0.gid = gid
      $0.mode = mode
      $0.ownedByUser = isOwnedByUser
      $0.secretID = secretID.rawValue
      $0.version = version
      $0.restore(unknown)
    }
  }
}

extension NodeSecret {
  package init(wire: Warren_V1_NodeSecret) throws(WarrenError) {
    let kind = try ClusterSecret.Kind(wire: wire.kind)
    self.init(id: SecretValue.ID(wire.id), kind: kind, name: wire.name, data: wire.hasData ? Array(wire.data) : nil)
    (isMemoryOnly, username) = (wire.noOffline, wire.username)
  }

  package var wire: Warren_V1_NodeSecret {
    .with {
      $0.id = id.rawValue
      $0.kind = kind.wire
      $0.name = name
      $0.noOffline = isMemoryOnly
      $0.username = username
      if let data { $0.data = Data(data) }
    }
  }
}

extension RegistryLogin {
  package init(wire: Warren_V1_RegistryLogin) { self.init(username: wire.username, password: wire.password) }

  package var wire: Warren_V1_RegistryLogin { .with { ($0.username, $0.password) = (username, password) } }
}
