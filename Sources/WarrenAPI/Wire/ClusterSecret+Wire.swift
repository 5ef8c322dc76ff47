package import ClusterModel
import FoundationEssentials
package import WarrenProto

extension ClusterSecret.Kind {
  package init(wire: Warren_V1_SecretKind) throws(WarrenError) { try self.init(wire: wire, default: .secret, field: "SecretKind") }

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
    var message = Warren_V1_Secret()
    message.id = id.rawValue
    message.meta = meta.wire
    message.kind = kind.wire
    message.name = name
    message.labels = labels
    message.version = version
    message.highestVersion = highestVersion
    message.versionCreatedAt = versionCreatedAt.wire
    message.noOffline = isMemoryOnly
    message.username = username
    message.bindings = bindings
    message.restore(unknown)
    return message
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
    var message = Warren_V1_SecretValue()
    message.secretID = secret.rawValue
    message.meta = meta.wire
    message.version = version
    message.sealedData = Data(sealedData)
    message.fitsEnvironment = fitsEnvironment
    message.restore(unknown)
    return message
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
    var message = Warren_V1_SecretReference()
    (message.name, message.target) = (name, target)
    (message.uid, message.gid, message.mode) = (uid, gid, mode)
    message.ownedByUser = isOwnedByUser
    (message.secretID, message.version) = (secretID.rawValue, version)
    message.restore(unknown)
    return message
  }
}

extension NodeSecret {
  package init(wire: Warren_V1_NodeSecret) throws(WarrenError) {
    let kind = try ClusterSecret.Kind(wire: wire.kind)
    self.init(id: SecretValue.ID(wire.id), kind: kind, name: wire.name, data: wire.hasData ? Array(wire.data) : nil)
    (isMemoryOnly, username) = (wire.noOffline, wire.username)
  }

  package var wire: Warren_V1_NodeSecret {
    var message = Warren_V1_NodeSecret()
    (message.id, message.kind, message.name) = (id.rawValue, kind.wire, name)
    (message.noOffline, message.username) = (isMemoryOnly, username)
    if let data { message.data = Data(data) }
    return message
  }
}

extension RegistryLogin {
  package init(wire: Warren_V1_RegistryLogin) { self.init(username: wire.username, password: wire.password) }

  package var wire: Warren_V1_RegistryLogin { .with { ($0.username, $0.password) = (username, password) } }
}
