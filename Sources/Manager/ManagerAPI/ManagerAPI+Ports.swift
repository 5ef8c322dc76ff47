package import ClusterModel
import ClusterStore
package import ClusterTLS
package import GRPCCore
import GRPCNIOTransportHTTP2Posix
import ManagerCore
import Stacks
import WarrenAPI
package import WarrenProto

/// The checks that run before a node gives up one of Warren's own ports to a service.
extension ManagerAPI {
  /// What the manager needs to probe the alternative ports that Warren can move to. A manager that runs no worker has
  /// no session, so the probe request reaches it through its API.
  package struct PortProbing: Sendable {
    let tls: ManagerTLS
    let local: @Sendable ([PortProbe]) async -> [PortProbe]

    package init(tls: ManagerTLS, local: @escaping @Sendable ([PortProbe]) async -> [PortProbe]) {
      self.tls = tls
      self.local = local
    }
  }

  private static let probeTimeout = Duration.seconds(6)

  package func checkSecondPort(
    request: Warren_V1_CheckSecondPortRequest, context: ServerContext
  ) async throws -> Warren_V1_CheckSecondPortResponse {
    let id = NodeID(request.nodeID)
    guard try AuthorizedCall.ownNode() ?? id == id else {
      throw WarrenError(.permissionDenied, "a node may ask about its own ports only")
    }
    let view = try await currentView()
    let node = try view.findNode(request.nodeID)
    let port = try OwnPort(wire: request.port)
    // A worker must not make other nodes connect to an address of its choice.
    guard port == OwnPort(meshPort: port.port) || node.isManager && [.api, .raft].contains(port) else {
      throw WarrenError(.invalidArgument, "port \(port.port) is not a cluster port of node \(id); nothing was checked")
    }
    try await portSurvey(in: view).require([PortProbe(port, of: node)], excusesSilence: true)
    return .init()
  }

  package func probePorts(request: Warren_V1_PortProbes, context: ServerContext) async throws -> Warren_V1_PortProbes {
    try await portProbing?.local([PortProbe](wire: request)).wire ?? request
  }

  /// Asks the nodes whether they support the services' images, and whether Warren can free the ports that they publish.
  /// - Returns: findings about the ports that Warren gives up to these services.
  /// - Throws: `failedPrecondition` if other nodes cannot reach the fallback port that Warren would move to.
  func checkNodes(for specs: [ServiceSpec]) async throws -> [Finding] {
    // Only the leader checks image platforms. A follower forwards any change that involves data to the leader. For all
    // other changes, a loop on the leader checks the images later.
    if log.leadership.isLeader { try await PlatformSurvey(operationContext).ask(about: specs) }
    let view = store.view
    let plan = YieldPlan(for: specs, in: view, now: store.now())
    if !plan.probes.isEmpty { try await portSurvey(in: view).require(plan.probes, excusesSilence: false) }
    return plan.findings
  }

  private func portSurvey(in view: StoreView) -> PortSurvey {
    PortSurvey(nodes: Array(view.nodes)) { node, probes in
      try await withDeadline(Self.probeTimeout) { try await ask(node, toTry: probes) }
    }
  }

  private func ask(_ node: ClusterNode, toTry probes: [PortProbe]) async throws -> [PortProbe] {
    guard !node.isWorker, let portProbing else {
      // The node may still be reconnecting to a new leader.
      while node.state == .ready, !canReach(node.id) {
        try await Task.sleep(for: .milliseconds(100))
      }
      return try await operations(on: node.id, for: "").probePorts(probes)
    }
    if node.id == identity.node { return await portProbing.local(probes) }
    let dial = ManagerDial(try HostPort(manager: node.apiAddress), tls: portProbing.tls)
    let answer = try await dial.call { client, options in
      try await Warren_V1_WarrenAPI.Client(wrapping: client).probePorts(probes.wire, options: options)
    }
    return try [PortProbe](wire: answer)
  }
}
