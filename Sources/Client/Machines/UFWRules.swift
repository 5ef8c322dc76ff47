package import ClientKit
package import ClusterModel
import CommandKit
package import WarrenAPI

/// Keeps ufw's rules for Warren's ports in step with the cluster's nodes (docs/operations/ports.md). The comment of
/// each rule names the node that it admits.
package enum UFWRules {
  /// Returns the ufw commands that let `others` connect to `node`.
  static func commands(opening node: PlannedNode, to others: [PlannedNode]) -> [String] {
    others.filter { $0.id != node.id }.flatMap { other in
      let tcp = (node.isManager ? [OwnPort.api] : []) + (node.isManager && other.isManager ? [.raft] : [])
      return [("tcp", tcp), ("udp", [.mesh])].filter { !$1.isEmpty }.map { transport, ports in
        let numbers = ports.map { "\($0.port),\($0.secondPort)" }.joined(separator: ",")
        let comment = "warren \(other.id)".shellQuoted
        return "ufw allow from \(other.address) to any port \(numbers) proto \(transport) comment \(comment)"
      }
    }
  }

  package static func command(closingTo node: NodeID) -> String {
    "ufw show added | grep -F \("comment 'warren \(node)'".shellQuoted) | sed 's/^ufw/ufw delete/' | sh"
  }

  package static func open(_ node: PlannedNode, to others: [PlannedNode]) async throws {
    try await run(commands(opening: node, to: others), on: node.id, node.machine.destination)
  }

  private static func run(_ commands: [String], on node: NodeID, _ machine: SSHDestination) async throws {
    let script = (["command -v ufw >/dev/null || { echo missing; exit; }"] + commands).joined(separator: "\n")
    if try await machine.run(script, to: "change ufw's rules").hasPrefix("missing") {
      Terminal.warn("\(node) has no ufw, so no rule was changed there")
    }
  }

  /// Opens a manager's ports. Call this before the promotion, so that the other managers reach the node at once.
  package static func followPromotion(of id: NodeID, _ context: SSHContext, _ client: WarrenClient) async throws {
    let nodes = try await client.clusterNodes(.defaults)
    guard nodes.contains(where: { $0.id == id && !$0.isManager }) else { return }
    let machines = try await reachable(nodes, context)
    let planned = try nodes.compactMap { node in
      try machines[node.id].map { try PlannedNode(node, on: $0, isManager: node.isManager || node.id == id) }
    }
    guard let promoted = planned.first(where: { $0.id == id }) else {
      return Terminal.warn("SSH does not reach \(id); there, admit the other nodes to TCP 8080, 7946, 24781 and 24782")
    }
    try await open(promoted, to: planned)
    for manager in planned where manager.isManager { try await open(manager, to: [promoted]) }
    for node in nodes where machines[node.id] == nil {
      let missing = "admit it to TCP 8080 and 24781 on \(id)"
      let raft = node.isManager ? ", and open 7946 and 24782 between the two" : ""
      Terminal.warn("SSH does not reach \(node.id), so its rules are missing; \(missing)\(raft)")
    }
  }

  package static func followRemoval(of id: NodeID, _ context: SSHContext, _ client: WarrenClient) async throws {
    let nodes = try await client.clusterNodes(.defaults).filter { $0.id != id }
    let machines = try await reachable(nodes, context)
    for node in nodes {
      if let machine = machines[node.id] {
        try await run([command(closingTo: id)], on: node.id, machine.destination)
      } else {
        Terminal.warn("SSH does not reach \(node.id); run there: \(command(closingTo: id))")
      }
    }
  }

  private static func reachable(_ nodes: [ClusterNode], _ context: SSHContext) async throws -> [NodeID: Machine] {
    try await ClusterMachines.find(
      nodes, of: ClusterID(context.cluster ?? ""), context: context, optional: Set(nodes.map(\.id)))
  }
}

extension ClientSettings {
  /// The current SSH context, or nil unless `--open-firewall` has created firewall rules on its nodes.
  package func contextWithFirewall() async throws -> SSHContext? {
    try await sshContext().flatMap { $0.context.opensFirewall == true ? $0.context : nil }
  }
}
