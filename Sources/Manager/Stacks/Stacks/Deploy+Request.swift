package import ClusterModel
import ClusterStore
import DataRules
import WarrenAPI
package import WarrenProto

extension Deploy {
  package static let mostServices = 256

  /// Builds the deploy from a request, and validates everything that does not need the store.
  package init(_ request: Warren_V1_ApplyServicesRequest, newID: () -> ServiceID) throws(WarrenError) {
    self.init()
    if request.hasIntent {
      guard request.changes.isEmpty else {
        throw .invalid("both changes and an intent are given", "they may disagree", "give one of the two")
      }
      intent = DeployIntent(wire: request.intent, isStack: !request.stack.isEmpty, isDryRun: request.dryRun)
    }
    let changes = intent?.servicesInScope ?? request.changes
    if changes.isEmpty {
      throw .invalid("no service is given", "there is nothing to apply", "give one at least")
    }
    if changes.count > Self.mostServices {
      throw .invalid(
        "\(changes.count) services exceed the limit", "at most \(Self.mostServices) are applied at once", "apply fewer")
    }
    var names: Set<String> = []
    for change in changes {
      let spec = try ServiceSpec(wire: change.spec)
      do { try spec.validate() } catch {
        throw WarrenError(error.code, "service \(spec.name.quoted): \(error.message)")
      }
      try spec.refuseOwnContainerLabels()
      if !names.insert(spec.name.lowercased()).inserted {
        throw .invalid("service \(spec.name) is given twice", "it can be only one of them", "leave one out")
      }
      var service = Service(spec: spec, version: change.version, newID: newID(), position: change.position)
      for mount in change.relativeMounts { service.relativeMounts.append(try RelativeMount(mount, of: spec)) }
      service.gatewayOrder = change.gatewayOrder
      service.recreates = change.recreate
      service.spreadsReplicas = change.spreadsReplicas
      service.starts = !change.noStart
      services.append(service)
    }
    localNode = request.localNodeID.isEmpty ? nil : NodeID(request.localNodeID)
    resources = try DeclaredResources(request)
    plainVolumes = Self.plainVolumes(of: request)
    ignoredServices = Set(request.inactiveServices.map { $0.lowercased() })
    try setStack(from: request)
  }

  /// Refuses the deploys of clients before 0.4.0, which decided for themselves what a file means for the cluster.
  ///
  /// In 0.8.0 only `compose restart` sends `changes`. Unlike a deploy, it lists those services as inactive.
  package static func requireIntent(of request: Warren_V1_ApplyServicesRequest) throws(WarrenError) {
    if request.hasIntent || request.changes.allSatisfy({ request.inactiveServices.contains($0.spec.name) }) { return }
    throw WarrenError(
      .failedPrecondition,
      "this client is too old to deploy; nothing was changed; upgrade it (a program must send intent, not changes)")
  }

  private static func plainVolumes(of request: Warren_V1_ApplyServicesRequest) -> [String] {
    let changes = request.hasIntent ? request.intent.services : request.changes
    let mounted = volumeNames(of: changes.compactMap { try? ServiceSpec(wire: $0.spec) })
    return mounted.subtracting(request.volumes.filter { !$0.options.isEmpty }.map(\.name)).sorted()
  }

  private mutating func setStack(from request: Warren_V1_ApplyServicesRequest) throws(WarrenError) {
    prunes = !request.pruneStack.isEmpty
    if prunes, request.pruneStack != request.stack {
      throw .invalid("stack and prune_stack differ", "a deploy prunes only its own stack", "give both the same name")
    }
    if request.stack.isEmpty { return }
    if let other = services.first(where: { $0.spec.stack != request.stack }) {
      throw .invalid(
        "service \(other.spec.name) cannot be deployed with stack \(request.stack.quoted)",
        "its label \(ServiceSpec.stackLabel) does not name that stack", "set the label")
    }
    stack = request.stack
    let explicit = Set(request.explicitVolumeNames)
    resources.derivedVolumeNames = Set(resources.volumes.map(\.name)).subtracting(explicit)
  }
}

extension RelativeMount {
  fileprivate init(_ wire: Warren_V1_RelativeMount, of spec: ServiceSpec) throws(WarrenError) {
    let origin = ClusterVolume.Origin(wire: wire.origin)
    let isRelative = [".", "~"].contains(origin.path.prefix(1)) && origin.path.utf8.count <= 4096
    let isBind = spec.task.container.mounts.contains { $0.target == wire.target && $0.kind == .bind }
    guard isRelative, isBind else {
      throw .invalid(
        "the relative mount at \(wire.target.quoted) of service \(spec.name) is not valid",
        "it needs a bind mount with that target, and a path that begins with . or ~", "correct the request")
    }
    self.init(target: wire.target, origin: origin)
    isFile = wire.file
    hasUntrackedFiles = wire.untracked
    hasContent = wire.hasContent_p
    usesLocal = wire.useLocal
  }
}

extension RelativePaths {
  mutating func resolve(_ services: inout [Deploy.Service], in transaction: inout StoreTransaction) throws {
    var specs = services.map(\.spec)
    try resolve(&specs, mounts: services.map(\.relativeMounts), in: &transaction)
    for (index, spec) in specs.enumerated() { services[index].spec = spec }
  }
}
