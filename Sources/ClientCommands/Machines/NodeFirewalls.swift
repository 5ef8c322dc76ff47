import ClusterModel
import CommandKit
import GRPCCore
import WarrenAPI
import WarrenProto

/// Opens and checks the ports between nodes (docs/operations/ports.md).
enum NodeFirewalls {
  private static let api = OwnPort.api
  private static let raft = OwnPort.raft
  private static let mesh = OwnPort.mesh
  private static let remedy = "open it, or add --open-firewall for ufw; then run this command again"

  static func open(_ node: PlannedNode, to others: [PlannedNode]) async throws {
    let rules = others.filter { $0.id != node.id }.flatMap { other in
      let tcp = (node.isManager ? [api] : []) + (node.isManager && other.isManager ? [raft] : [])
      return [("tcp", tcp), ("udp", [mesh])].filter { !$1.isEmpty }.map { transport, ports in
        let numbers = ports.map { "\($0.port),\($0.secondPort)" }.joined(separator: ",")
        return "ufw allow from \(other.address) to any port \(numbers) proto \(transport) comment warren >/dev/null"
      }
    }
    let script = (["command -v ufw >/dev/null || { echo missing; exit; }"] + rules).joined(separator: "\n")
    if try await node.machine.destination.run(script, to: "add ufw's rules").hasPrefix("missing") {
      Terminal.warn("\(node.id) has no ufw, so no rule was added there")
    }
  }

  /// Before a node joins. It does not listen yet, so only a connection to it that gets no answer counts as blocked.
  static func check(_ joiner: PlannedNode, against members: [PlannedNode]) async throws {
    let managers = members.filter { $0.isManager && $0.id != joiner.id }
    let ports = joiner.isManager ? [api.port, raft.port] : [api.port]
    var problems = try await blocked(from: joiner, to: managers, ports: ports, isListening: true)
    for manager in managers where joiner.isManager {
      problems += try await blocked(from: manager, to: [joiner], ports: ports, isListening: false)
    }
    if !problems.isEmpty { throw WarrenError(.failedPrecondition, "\(problems.joined(separator: "; ")); \(remedy)") }
  }

  private static func blocked(
    from source: PlannedNode, to targets: [PlannedNode], ports: [UInt16], isListening: Bool
  ) async throws -> [String] {
    // A port that is yielded to a service answers too.
    let tries = targets.flatMap { target in ports.map { (target, $0) } }
    let script = tries.enumerated().map { index, attempt in
      let connect = "timeout 5 bash -c 'exec 3<>/dev/tcp/\(attempt.0.address)/\(attempt.1)' 2>&1"
      let onRefusal = isListening ? "echo \(index)" : ":"
      return "{ said=$(\(connect)) || case $said in *refused*) \(onRefusal) ;; *) echo \(index) ;; esac; } &"
    }
    let output = try await source.machine.destination.run(
      (script + ["wait"]).joined(separator: "\n"), to: "try the ports")
    let failed = Set(output.split(separator: "\n").compactMap { Int($0) })
    return tries.indices.filter(failed.contains).map {
      "TCP port \(tries[$0].1) of \(tries[$0].0.name) is not reachable from \(source.name)"
    }
  }

  /// UDP has no answer to wait for, so the mesh itself is the test.
  static func checkMesh(of nodes: Set<NodeID>, _ client: WarrenClient) async throws {
    let deadline = ContinuousClock.now + .seconds(45)
    while true {
      let answer = try await client.call { try await $0.listPeers(.init()) }
      let peers = answer.peers.filter { nodes.contains(NodeID($0.nodeID)) || nodes.contains(NodeID($0.peerID)) }
      let indirect = peers.filter { [.unreachable, .relayed].contains($0.path) }
      let isOver = ContinuousClock.now > deadline
      // A node that has not been told of its peers yet reports none.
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
