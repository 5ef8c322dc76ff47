package import ClusterModel
import ManagerCore

/// Checks that the nodes can reach each other's "second" (fallback) ports. Warren moves to such a port when a service
/// publishes one of Warren's default ports.
package struct PortSurvey: Sendable {
  /// Calls `NodeOperations.probePorts` on a node.
  package typealias Ask = @Sendable (ClusterNode, [PortProbe]) async throws -> [PortProbe]

  private struct Answer {
    var node: NodeID
    var unreached: [PortProbe]
    var isSilent = false
  }

  private let nodes: [ClusterNode]
  private let ask: Ask

  package init(nodes: [ClusterNode], ask: @escaping Ask) {
    self.nodes = nodes.sorted(on: \.id)
    self.ask = ask
  }

  /// - Parameter excusesSilence: if true, ignores nodes that do not answer, so that a task can move off a failed node.
  /// - Throws: `failedPrecondition` naming the ports to open, or the nodes to upgrade or to start.
  package func require(_ probes: [PortProbe], excusesSilence: Bool) async throws(WarrenError) {
    guard !probes.isEmpty, nodes.count > 1 else { return }
    // An outdated node may not know the second port, and would lose its connections.
    if let reason = nodes.filter({ $0.state == .ready || !excusesSilence }).compactMap(\.outdatedReason).first {
      throw Self.refusal(probes, reason)
    }
    // First have the probed nodes listen on the mesh's fallback port, because otherwise nothing would answer there.
    let listeners = await answers { node in probes.filter { $0.node == node.id && $0.port.use == .mesh } }
    if let taken = listeners.first(where: { !$0.isSilent }) {
      let ports = Self.secondPorts(taken.unreached)
      throw Self.refusal(taken.unreached, "another program on \(taken.node) uses its second port \(ports); stop it")
    }
    let failures = await answers { node in
      probes.filter { $0.node != node.id && ($0.port.use != .raft || node.holdsLog) }
    }
    let silent = (listeners + failures).filter(\.isSilent)
    if !excusesSilence, !silent.isEmpty {
      let names = Self.list(silent.map(\.node))
      let untried = silent.flatMap(\.unreached)
      throw Self.refusal(
        untried,
        "its second port \(Self.secondPorts(untried)) could not be tried from \(names), which did not answer; "
          + "start or remove \(names)")
    }
    let blocked = failures.filter { !$0.isSilent }
    if blocked.isEmpty { return }
    let unreached = blocked.flatMap(\.unreached)
    throw Self.refusal(
      unreached,
      "its second port is not reachable from \(Self.list(blocked.map(\.node))); "
        + "open \(Self.secondPorts(unreached)) on \(Self.list(unreached.map(\.node))) to the other nodes")
  }

  /// Asks all nodes in parallel, and returns the answers of the nodes on which a probe failed.
  private func answers(to probes: (ClusterNode) -> [PortProbe]) async -> [Answer] {
    await withTaskGroup(of: Answer.self) { group in
      for node in nodes {
        let asked = probes(node)
        if asked.isEmpty { continue }
        group.addTask {
          guard let unreached = try? await ask(node, asked) else {
            return Answer(node: node.id, unreached: asked, isSilent: true)
          }
          return Answer(node: node.id, unreached: asked.filter(unreached.contains))
        }
      }
      var all: [Answer] = []
      for await answer in group where !answer.unreached.isEmpty { all.append(answer) }
      return all.sorted(on: \.node)
    }
  }

  private static func refusal(_ probes: [PortProbe], _ reason: String) -> WarrenError {
    let ports = list(probes.map(\.port.firstListener.displayText))
    return WarrenError(.failedPrecondition, "Warren cannot yield port \(ports): \(reason), or publish another port")
  }

  private static func secondPorts(_ probes: [PortProbe]) -> String {
    list(probes.map(\.port.secondListener.displayText))
  }

  private static func list(_ items: [some CustomStringConvertible]) -> String {
    Set(items.map(\.description)).abridged(to: 10)
  }
}
