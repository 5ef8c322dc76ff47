import ClientKit
package import ClusterModel
import CommandKit
import GRPCCore
package import WarrenAPI
import WarrenProto

/// Checks the ports between nodes (docs/operations/ports.md).
package enum NodeFirewalls {
  private static let api = OwnPort.api
  private static let raft = OwnPort.raft
  private static let mesh = OwnPort.mesh
  private static let remedy =
    "open it, or add --open-firewall for ufw; that admits a machine's own address, so for one behind a router's NAT "
    + "admit the router's public address yourself; then run this command again"

  /// A node's port, with the host at which it is tried.
  private struct Target {
    var node: PlannedNode
    var host: String
    var port: UInt16

    func problem(from source: PlannedNode) -> String {
      "TCP port \(port) of \(node.name) is not reachable from \(source.name)"
    }
  }

  /// Checks the ports before a node joins. The joining node is not listening yet, so a refused connection to it is
  /// expected; only a connection that gets no answer counts as blocked.
  ///
  /// A manager behind a NAT advertises only its private address. If a worker cannot reach that address, the host name
  /// that SSH uses for the manager is tried instead.
  /// - Parameter known: the cluster's nodes, which say on which ports the managers listen.
  /// - Returns: the fallback addresses that the worker must use, by manager.
  static func check(_ joiner: PlannedNode, against members: [PlannedNode], known: [ClusterNode]) async throws
    -> [NodeID: HostPort]
  {
    let managers = members.filter { $0.isManager && $0.id != joiner.id }
    let ports = joiner.isManager ? [api, raft] : [api]
    func number(of port: OwnPort, on node: PlannedNode) -> UInt16 {
      let address = known.first { $0.id == node.id }.flatMap { HostPort(port == api ? $0.apiAddress : $0.raftAddress) }
      return address.flatMap { UInt16(exactly: $0.port) } ?? node.machine.number(of: port)
    }
    func targets(_ nodes: [PlannedNode]) -> [Target] {
      nodes.flatMap { node in ports.map { Target(node: node, host: "\(node.address)", port: number(of: $0, on: node)) }
      }
    }
    var problems: [String] = []
    var detours: [NodeID: HostPort] = [:]
    for var target in try await blocked(targets(managers), from: joiner, isListening: true) {
      let host = try await target.node.machine.destination.configuredHost()
      let mayDetour = !joiner.isManager && host != target.host
      target.host = host
      if mayDetour, try await blocked([target], from: joiner, isListening: true).isEmpty {
        detours[target.node.id] = HostPort(host: host, port: Int(target.port))
      } else {
        problems.append(target.problem(from: joiner) + (mayDetour ? ", nor at \(host)" : ""))
      }
    }
    for manager in managers where joiner.isManager {
      problems += try await blocked(targets([joiner]), from: manager, isListening: false)
        .map { $0.problem(from: manager) }
    }
    if problems.isEmpty { return detours }
    throw WarrenError(.failedPrecondition, "\(problems.joined(separator: "; ")); \(remedy)")
  }

  private static func blocked(
    _ targets: [Target], from source: PlannedNode, isListening: Bool
  ) async throws -> [Target] {
    // Any accepted connection passes the check, even if a service rather than Warren is listening on the port.
    let script = targets.enumerated().map { index, target in
      let connect = "timeout 5 bash -c 'exec 3<>/dev/tcp/$0/$1' \(target.host.shellQuoted) \(target.port) 2>&1"
      let onRefusal = isListening ? "echo \(index)" : ":"
      return "{ said=$(\(connect)) || case $said in *refused*) \(onRefusal) ;; *) echo \(index) ;; esac; } &"
    }
    let output = try await source.machine.destination.run(
      (script + ["wait"]).joined(separator: "\n"), to: "try the ports")
    let failed = Set(output.split(separator: "\n").compactMap { Int($0) })
    return targets.indices.filter(failed.contains).map { targets[$0] }
  }

  /// Checks the UDP port by asking whether the WireGuard peers are connected, since a UDP probe would get no answer.
  package static func checkMesh(of nodes: Set<NodeID>, _ client: WarrenClient) async throws {
    let deadline = ContinuousClock.now + .seconds(45)
    while true {
      let answer = try await client.call { try await $0.listPeers(.init()) }
      let peers = answer.peers.filter { nodes.contains(NodeID($0.nodeID)) || nodes.contains(NodeID($0.peerID)) }
      let indirect = peers.filter { [.unreachable, .relayed].contains($0.path) }
      let isOver = ContinuousClock.now > deadline
      // Wait until every node reports a peer: a node reports nothing until it has received its list of peers.
      let isKnown = answer.notes.isEmpty && nodes.allSatisfy { id in peers.contains { $0.nodeID == id.rawValue } }
      if indirect.isEmpty, isKnown { return }
      guard isOver else {
        try await Task.sleep(for: .milliseconds(500))
        continue
      }
      let pairs = Set(indirect.map { [$0.nodeID, $0.peerID].sorted().joined(separator: " and ") }).sorted()
      let problem = "UDP port \(mesh.port) is blocked between \(pairs.joined(separator: ", and between "))"
      if pairs.isEmpty { return Terminal.warn("the mesh could not be checked; see: warren network peers") }
      if indirect.allSatisfy({ $0.path == .relayed }) {
        return Terminal.warn("\(problem); a manager relays their traffic")
      }
      throw WarrenError(.failedPrecondition, "\(problem), so their containers cannot reach each other; \(remedy)")
    }
  }
}
