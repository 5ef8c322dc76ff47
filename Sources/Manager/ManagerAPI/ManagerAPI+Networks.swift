import ClusterModel
import ClusterStore
package import GRPCCore
import ManagerCore
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func createNetwork(
    request: Warren_V1_CreateNetworkRequest, context: ServerContext
  ) async throws -> Warren_V1_CreateNetworkResponse {
    var network = ClusterNetwork(id: .random(), name: request.name)
    (network.labels, network.isInternal) = (request.labels, request.internal)
    try network.validate()
    let id = try await once("CreateNetwork", request.requestID) { transaction in
      try NetworkRules.create(network, in: &transaction)
      return network.id.rawValue
    }
    let view = store.view
    return try .with { $0.network = Self.answer(try view.findNetwork(id), [:], in: view) }
  }

  package func getNetwork(request: Warren_V1_GetNetworkRequest, context: ServerContext) async throws
    -> Warren_V1_GetNetworkResponse
  {
    let view = try await currentView()
    return try .with { $0.network = Self.answer(try view.findNetwork(request.name), view.networkUsers(), in: view) }
  }

  package func deleteNetwork(
    request: Warren_V1_DeleteNetworkRequest, context: ServerContext
  ) async throws -> Warren_V1_DeleteNetworkResponse {
    let id = try await once("DeleteNetwork", request.requestID) { transaction in
      let network = try transaction.view.findNetwork(request.id)
      try NetworkRules.delete(network, in: &transaction)
      return network.id.rawValue
    }
    return .with { $0.id = id }
  }

  package func listNetworks(
    request: Warren_V1_ListNetworksRequest, context: ServerContext
  ) async throws -> Warren_V1_ListNetworksResponse {
    let view = try await currentView()
    let users = view.networkUsers()
    let (page, next) = try Pager(request.page).page([.default] + Array(view.networks), by: \.id.rawValue) {
      Self.answer($0, users, in: view)
    }
    return .with { ($0.networks, $0.nextPageToken) = (page, next) }
  }

  package func listPeers(request: Warren_V1_ListPeersRequest, context: ServerContext) async throws
    -> Warren_V1_ListPeersResponse
  {
    let view = try await currentView()
    let nodes = request.nodeID.isEmpty ? view.nodes.filter(\.isWorker) : [try view.findNode(request.nodeID)]
    // The answer has a row for every pair of nodes, so it grows quadratically.
    guard nodes.count <= 100 else {
      throw WarrenError(.invalidArgument, "the cluster has more than 100 workers; name one with --node")
    }
    return await withTaskGroup(of: Warren_V1_ListPeersResponse.self) { group in
      for node in nodes { group.addTask { await peers(of: node, in: view) } }
      var all = Warren_V1_ListPeersResponse()
      for await part in group { (all.peers, all.notes) = (all.peers + part.peers, all.notes + part.notes) }
      all.peers.sort { ($0.nodeID, $0.peerID) < ($1.nodeID, $1.peerID) }
      all.notes.sort()
      return all
    }
  }

  private func peers(of node: ClusterNode, in view: StoreView) async -> Warren_V1_ListPeersResponse {
    if let problem = AddressRules.networkProblem(of: node, in: view) {
      return .with { $0.notes = ["node \(node.id) is outside the cluster network: \(problem)"] }
    }
    guard node.isWorker else {
      return .with { $0.notes = ["node \(node.id) is a manager only; see the workers' rows"] }
    }
    guard let operations = try? operations(on: node.id, for: "its list of peers") else {
      return .with { $0.notes = ["node \(node.id) has no session to a manager; run 'warren doctor' there"] }
    }
    do {
      let peers = try await withDeadline(.seconds(5)) { try await operations.listPeers() }
      return .with { $0.peers = peers.map { $0.wire(on: node.id) } }
    } catch {
      return .with {
        $0.notes = ["node \(node.id): \((error as? WarrenError)?.message ?? "it did not answer in time")"]
      }
    }
  }

  private static func answer(_ network: ClusterNetwork, _ users: [String: [String]], in view: StoreView)
    -> Warren_V1_Network
  {
    var answer = network.wire
    if network == .default, let cluster = view.cluster { answer.meta.createdAt = cluster.meta.createdAt.wire }
    answer.services = users[network.name.lowercased()] ?? []
    answer.range = view.cluster?.range?.description ?? ""
    answer.bindings = 0
    return answer
  }
}
