import ClusterModel
import CommandKit
import GRPCCore
import WarrenAPI
import WarrenProto

/// Deletes and prunes a stack in a cluster that still has a manager of 0.2.0, where a stack is only a label.
struct StackMembers {
  let name: String
  private let client: WarrenClient
  private let options: GlobalOptions
  private let services: [Warren_V1_Service]
  private let networks: [Warren_V1_Network]
  private var secrets: [(kind: ClusterSecret.Kind, secret: Warren_V1_Secret)] = []
  private let volumes: [Warren_V1_Volume]

  init(_ name: String, _ client: WarrenClient, _ options: GlobalOptions) async throws {
    (self.name, self.client, self.options) = (name, client, options)
    services = try await client.allServices(options.callOptions).filter { $0.stack == name }
    networks = try await client.allNetworks(options.callOptions).filter { $0.labels[ServiceSpec.stackLabel] == name }
    let ids = Set(services.map(\.id))
    volumes = try await client.volumesIfAny(options.callOptions).filter {
      $0.labels[ServiceSpec.stackLabel] == name || ids.contains($0.owner.serviceID)
    }
    for kind in [ClusterSecret.Kind.secret, .config] {
      secrets += try await client.allSecrets(kind, options.callOptions).filter { $0.labels[ServiceSpec.stackLabel] == name }.map { (kind, $0) }
    }
  }

  var isEmpty: Bool { services.isEmpty && networks.isEmpty && secrets.isEmpty && volumes.isEmpty }

  /// Repeating it finishes one that was interrupted.
  func delete(withVolumes: Bool, isText: Bool) async throws {
    for service in services { _ = try await client.delete(service, options.callOptions) }
    for service in services {
      try await client.waitUntilGone(service, options)
      if isText { Terminal.line("✓ Service deleted: \(service.spec.name)") }
    }
    try await deleteResources(keeping: Warren_V1_ApplyServicesRequest(), isText: isText)
    let names = Set(services.map(\.spec.name))
    try await client.finish(volumes, options.callOptions) { withVolumes && names.isSuperset(of: $0.services) }
  }

  /// Deletes what the deleted services used. The deploy's transaction cannot: their tasks still run then.
  func prune(keeping declared: Warren_V1_ApplyServicesRequest, waits: Bool, isText: Bool) async throws {
    for service in services where service.deleting && waits { try await client.waitUntilGone(service, options) }
    try await deleteResources(keeping: declared, isText: isText)
    let unused = volumes.filter { volume in !volume.hasOwner && !declared.volumes.contains { volume.name.prefix { $0 != "@" } == $0.name } }
    try await client.finish(unused, options.callOptions) { _ in false }
  }

  private func deleteResources(keeping declared: Warren_V1_ApplyServicesRequest, isText: Bool) async throws {
    func delete(_ noun: String, _ name: String, _ call: () async throws -> Void) async throws {
      do { try await call() } catch let error as WarrenError where error.code == .failedPrecondition {
        return Terminal.note("note: \(noun) \(name) is kept, because a service still uses it")
      }
      if isText { Terminal.line("✓ \(noun.prefix(1).uppercased())\(noun.dropFirst()) deleted: \(name)") }
    }
    for network in networks where !declared.networks.contains(where: { $0.name == network.name }) {
      try await delete("network", network.name) { _ = try await client.deleteNetwork(network, options.callOptions) }
    }
    for (kind, secret) in secrets where !declared.secrets.contains(where: { $0.kind == kind.wire && $0.name == secret.name }) {
      try await delete(kind.noun, secret.name) { _ = try await client.deleteSecret(kind, secret.id, options.callOptions) }
    }
  }
}
