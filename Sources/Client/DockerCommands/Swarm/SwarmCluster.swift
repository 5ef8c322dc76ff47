import ClientKit
import ClusterModel
import DockerObjects
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// Reads the cluster as Swarm's objects: the documents of the Docker API, with all that the caller may see.
struct SwarmCluster {
  let client: WarrenClient
  let options: ClientSettings
  private let nodes: [ClusterNode]

  init(_ client: WarrenClient, _ options: ClientSettings) async throws {
    self.client = client
    self.options = options
    nodes = try await client.clusterNodes(options.callOptions)
  }

  static func connected(_ body: (SwarmCluster) async throws -> Void) async throws {
    let options = ClientSettings()
    try await options.withClient { try await body(try await SwarmCluster($0, options)) }
  }

  /// The node that `self` names: this machine's, or else a manager, as for a client of Swarm.
  var ownNode: NodeID? { nodes.localNode ?? nodes.first { $0.isManager && $0.state == .ready }?.id }

  func hostname(of node: String) -> String { nodes.first { $0.id.rawValue == node }?.description.hostname ?? node }

  /// The services with their tasks and networks.
  func workload(ofStack stack: String? = nil) async throws -> DockerDocuments {
    let call = options.callOptions
    let services = try await client.allServices(stack: stack, call).filter { !$0.isOnlyForRuns }
    let tasks = try await client.allTasks(of: services, currentOnly: false, call).map(ClusterTask.init(wire:))
    let networks = try await client.allNetworks(call).map(ClusterNetwork.init(wire:))
    var records = nodes.map(CatalogRecord.init)
    records += networks.filter { $0.id != ClusterNetwork.default.id }.map(CatalogRecord.network)
    records += try services.map { .service(try ClusterService(wire: $0)) }
    records += tasks.filter { $0.run == nil || $0.run?.isJob == true }.map { task in
      var shown = CatalogRecord.shown(task)
      shown.run = task.run
      shown.status.message = task.status.message
      return .task(shown)
    }
    return DockerDocuments(catalog: Catalog(records), now: .now)
  }

  func nodeDocuments() async throws -> [DockerDocument] {
    var documents = DockerDocuments(catalog: Catalog(nodes.map(CatalogRecord.init)))
    documents.leader = NodeID(try await clusterInfo().leaderID)
    return documents.catalog.nodes.map(documents.document)
  }

  /// Finds a node by its id or host name, or `self`.
  func node(_ name: String) throws(WarrenError) -> NodeID {
    if name == "self", let ownNode { return ownNode }
    if let node = nodes.first(where: { $0.id.rawValue == name }) { return node.id }
    let named = nodes.filter { $0.description.hostname == name }
    guard let node = named.first, named.count == 1 else {
      let problem = named.isEmpty ? "no such node: \(name)" : "\(named.count) nodes have the host name \(name)"
      throw WarrenError(.notFound, "\(problem); use an id of 'warren docker node ls'")
    }
    return node.id
  }

  /// The `Swarm` of `docker info`.
  func info() async throws -> Google_Protobuf_Struct {
    let documents = DockerDocuments(catalog: Catalog(nodes.map(CatalogRecord.init)))
    let cluster = ClusterID(try await clusterInfo().clusterID)
    return try .init(document: documents.swarm(on: ownNode ?? "", in: cluster))
  }

  private func clusterInfo() async throws -> Warren_V1_GetClusterInfoResponse {
    try await client.call { [options] in try await $0.getClusterInfo(.init(), options: options.callOptions) }
  }
}
