import ClusterModel
import ClusterStore
import DataRules
import FoundationEssentials
import ManagerCore
import WarrenAPI
import WarrenProto

/// The networks, volumes, secrets and configs that are deployed with a set of services.
struct DeclaredResources: Sendable {
  struct Secret {
    let secret: ClusterSecret
    let data: [UInt8]
  }

  var networks: [ClusterNetwork] = []
  var volumes: [ClusterVolume] = []
  /// The volume names that were generated as STACK_KEY, from the stack's name and the volume's key in the file.
  var derivedVolumeNames: Set<String> = []
  /// The names of the volume records that stand for the deploy's relative paths, such as `./data`.
  var copies: [String] = []
  var secrets: [Secret] = []
  /// Stored secrets that the deploy reverts to an earlier version.
  var restoredSecrets: [ClusterSecret] = []
  var externals: [ObjectName] = []

  /// The lower-case names of all resources except the external ones.
  var ownNames: Set<ObjectName> {
    let secrets = (secrets.map(\.secret) + restoredSecrets).map { ObjectName($0.kind, $0.name) }
    let volumes = (volumes.map(\.name) + copies).map { ObjectName(.volume, $0) }
    let others = networks.map { ObjectName(.network, $0.name) } + volumes
    return Set((secrets + others).map(\.lowercased))
  }

  /// Warns, as Compose does, about each declared volume that another stack has created.
  /// - Throws: `alreadyExists` if a generated name collides by accident with a resource that this stack has never used.
  func checkOwners(forStack stack: String, in view: StoreView) throws(WarrenError) -> [Finding] {
    try refuseNamesTakenByChance(forStack: stack, in: view)
    var findings: [Finding] = []
    for declared in volumes {
      guard let volume = view.volume(named: declared.name), let owner = volume.labels[ServiceSpec.stackLabel],
        owner != stack
      else { continue }
      let wasUsed =
        volume.lastUsers.contains { $0.stack == stack }
        || view.resources(usedBy: view.services(ofStack: stack).map(\.spec)).contains(ObjectName(.volume, volume.name))
      if derivedVolumeNames.contains(declared.name), !wasUsed {
        throw WarrenError(
          .alreadyExists,
          "volume \(volume.name) belongs to stack \(owner), and stack \(stack) would get the same name for its own; "
            + "nothing was changed; rename the volume or the stack, or share it with 'external: true'")
      }
      let text = "volume \(volume.name) was created by stack \(owner), and \(stack) shares its data"
      findings.append(volume.finding(.dataShared, "\(text); if that is meant, use 'external: true'"))
    }
    return findings
  }

  /// Refuses an accidental name collision. For example, `back` in stack `shop_eu` and `eu_back` in stack `shop` are
  /// both named `shop_eu_back`. Sharing that object would give one stack's deployer access to the other stack.
  private func refuseNamesTakenByChance(forStack stack: String, in view: StoreView) throws(WarrenError) {
    var existing = networks.compactMap { view.network(named: $0.name) }.map {
      (object: ObjectName(.network, $0.name), labels: $0.labels)
    }
    existing += secrets.compactMap { view.secret($0.secret.kind, named: $0.secret.name) }.map {
      (object: ObjectName($0.kind, $0.name), labels: $0.labels)
    }
    for (object, labels) in existing {
      guard let owner = labels[ServiceSpec.stackLabel], owner != stack,
        [owner, stack].allSatisfy({ object.name.lowercased().hasPrefix("\($0.lowercased())_") }),
        !view.resources(usedBy: view.services(ofStack: stack).map(\.spec)).contains(object)
      else { continue }
      throw WarrenError(
        .alreadyExists,
        "\(object) belongs to stack \(owner), and stack \(stack) would get the same name for its own; "
          + "nothing was changed; rename it or the stack, or share it with 'external: true'")
    }
  }

  func apply(to transaction: inout StoreTransaction, _ context: Deploy.Context) throws -> [Finding] {
    var findings: [Finding] = []
    for network in networks { findings += try Self.create(network, in: &transaction) }
    for volume in volumes { findings += try Self.create(volume, in: &transaction, context.sealer) }
    for secret in secrets { findings += try Self.store(secret, in: &transaction, context) }
    for secret in restoredSecrets { findings += try Self.restore(secret, in: &transaction) }
    for external in externals where !transaction.view.contains(external) {
      let arguments = external.secretKind == nil ? external.name : "\(external.name) FILE"
      let command = "warren \(external.kind) create \(arguments)"
      let message = "the external \(external) does not exist; create it with '\(command)'"
      guard context.isDryRun else { throw WarrenError(.notFound, message) }
      try Self.addPlaceholder(for: external, to: &transaction, context.sealer)
      findings.append(Finding(.missingExternal, external, text: message))
    }
    return findings
  }

  /// Returns the host address that the service's gateway network sets for published ports. As in Docker, the gateway is
  /// the preferred network that is not internal. The client cannot tell which that is if a network is external.
  func hostAddress(for service: Deploy.Service, in view: StoreView) -> String? {
    let used = service.spec.task.networks.map(\.name)
    let order = service.gatewayOrder.isEmpty ? used.sorted() : service.gatewayOrder
    let own = order.compactMap { name in networks.first { $0.name == name } ?? view.network(named: name) }
    // Without the client's order, its choice among the file's own networks stands.
    guard let gateway = own.first(where: { !$0.isInternal }),
      !service.gatewayOrder.isEmpty || externals.contains(ObjectName(.network, gateway.name))
    else { return nil }
    return gateway.labels[ClusterNetwork.hostAddressLabel].flatMap { IPAddressText.isValid($0) ? $0 : nil }
  }

  private static func create(_ network: ClusterNetwork, in transaction: inout StoreTransaction) throws -> [Finding] {
    guard let old = try? transaction.view.findNetwork(network.name, orID: false) else {
      try NetworkRules.create(network, in: &transaction)
      return [Finding(.created, ObjectName(.network, network.name))]
    }
    if old.isInternal == network.isInternal {
      var new = old
      new.labels[ClusterNetwork.hostAddressLabel] = network.labels[ClusterNetwork.hostAddressLabel]
      let isOwn = old.labels[ServiceSpec.stackLabel] == network.labels[ServiceSpec.stackLabel]
      if isOwn, new != old { try transaction.put(new) }
      return []
    }
    throw WarrenError(
      .failedPrecondition,
      "network \(old.name) exists and is \(old.isInternal ? "" : "not ")internal; that cannot be changed; "
        + "delete it, or choose another name")
  }

  private static func create(
    _ volume: ClusterVolume, in transaction: inout StoreTransaction, _ sealer: SecretSealer
  ) throws -> [Finding] {
    guard let old = transaction.view.volume(named: volume.name) else {
      try VolumeRecords.create(try sealer.sealed(volume, in: transaction.view), in: &transaction)
      return [Finding(.created, ObjectName(.volume, volume.name))]
    }
    if let findings = try VolumeCredentials.updateCredentials(of: old, to: volume.options, sealer, in: &transaction) {
      return findings
    }
    throw WarrenError(
      .failedPrecondition,
      "volume \(old.name) exists with other options; they cannot be changed; delete it, or choose another name")
  }

  private static func store(
    _ declared: Secret, in transaction: inout StoreTransaction, _ context: Deploy.Context
  ) throws -> [Finding] {
    var secret = declared.secret
    let old = transaction.view.secret(secret.kind, named: secret.name)
    if let old {
      if (try? context.sealer.open(old.currentValue, in: transaction.view))?.data == declared.data { return [] }
      let ownerLabels = [ServiceSpec.stackLabel, ServiceSpec.projectLabel]
      guard ownerLabels.allSatisfy({ old.labels[$0] == declared.secret.labels[$0] }) else {
        throw WarrenError(
          .alreadyExists,
          "\(old.kind.noun) \(old.name) exists with another value and is not this file's; nothing was changed; "
            + "make it external, or rename it")
      }
      secret = old
      secret.labels = declared.secret.labels
      secret.version = old.nextVersion
    }
    secret.versionCreatedAt = context.now
    try SecretRules.put(
      secret, value: try context.sealer.seal(declared.data, as: secret, in: transaction.view), in: &transaction)
    return [Finding(old == nil ? .created : .updated, ObjectName(secret.kind, secret.name))]
  }

  /// Reverts a secret to an earlier version. The old version number is reused, so that the services' templates equal
  /// their earlier revisions again.
  private static func restore(_ earlier: ClusterSecret, in transaction: inout StoreTransaction) throws -> [Finding] {
    guard var secret = transaction.view.secret(earlier.id), secret.version != earlier.version else { return [] }
    secret.highestVersion = max(secret.highestVersion, secret.version)
    secret.version = earlier.version
    secret.versionCreatedAt = earlier.versionCreatedAt
    secret.labels = earlier.labels
    try SecretRules.put(secret, value: nil, in: &transaction)
    return [Finding(.updated, ObjectName(secret.kind, secret.name))]
  }

  /// Adds a placeholder for a missing external resource, so that a dry run can continue.
  private static func addPlaceholder(
    for external: ObjectName, to transaction: inout StoreTransaction, _ sealer: SecretSealer
  ) throws {
    if external.kind == .network {
      try NetworkRules.create(ClusterNetwork(id: .random(), name: external.name), in: &transaction)
    }
    guard let kind = external.secretKind else { return }
    let secret = ClusterSecret(id: .random(), kind: kind, name: external.name)
    try SecretRules.put(secret, value: try sealer.seal([], as: secret, in: transaction.view), in: &transaction)
  }
}

extension DeclaredResources {
  init(_ request: Warren_V1_ApplyServicesRequest) throws(WarrenError) {
    for wire in request.networks {
      var network = ClusterNetwork(id: .random(), name: wire.name)
      network.labels = wire.labels
      network.isInternal = wire.internal
      try network.validate()
      networks.append(network)
    }
    for wire in request.volumes {
      var volume = ClusterVolume(id: .random(), name: wire.name)
      volume.labels = wire.labels
      volume.options = VolumeOptions(wire.options)
      try volume.validate()
      volumes.append(volume)
    }
    for wire in request.secrets {
      var secret = ClusterSecret(id: .random(), kind: try ClusterSecret.Kind(wire: wire.kind), name: wire.name)
      secret.labels = wire.labels
      try secret.validate(size: wire.data.count)
      secrets.append(Secret(secret: secret, data: Array(wire.data)))
    }
    let kinds: [Warren_V1_ObjectKind: ObjectName.Kind] = [.network: .network, .volume: .volume, .config: .config]
    externals = request.externals.map { ObjectName(kinds[$0.kind] ?? .secret, $0.name) }
  }
}
