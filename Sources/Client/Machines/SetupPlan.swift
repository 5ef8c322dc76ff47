import ClientKit
package import ClusterModel
import ClusterSecurity
import CommandKit
import ProgramSupport

/// A machine, and the node that it is or will become.
package struct PlannedNode: Sendable {
  package let machine: Machine
  package let id: NodeID
  let address: IPv4Address
  package let isManager: Bool
  /// The package to install, or nil if the installed version can stay.
  var package: WarrenPackage?

  var name: String { "\(id) (\(address))" }
}

extension PlannedNode {
  /// Describes a node that is already in the cluster.
  package init(_ node: ClusterNode, on machine: Machine, isManager: Bool, network: IPv4Subnet? = nil) throws {
    let advertised = node.isManager ? node.reachableAddress.flatMap { IPv4Address($0) } : nil
    self.init(
      machine: machine, id: node.id, address: try advertised ?? machine.address(in: network), isManager: isManager)
  }
}

/// Plans what `cluster create` and `node add` do to each machine. Pure, so a refusal leaves every machine unchanged.
package struct SetupPlan {
  package static let resetAdvice = "to use it anyway, run there: systemctl stop warren && warren reset"

  package private(set) var nodes: [PlannedNode] = []

  /// Returns 1, 3 or 5. An even number of managers tolerates no more failures than the odd number below it.
  package static func managerCount(among machines: Int) -> Int { machines >= 5 ? 5 : machines >= 3 ? 3 : 1 }

  /// - Parameters:
  ///   - managers: how many of the first machines become managers.
  ///   - cluster: the cluster that the machines may already belong to.
  ///   - id: the node id for a single machine, in place of its host name.
  package init(
    _ machines: [Machine], managers: Int, cluster: ClusterID?, packages: [WarrenPackage], network: IPv4Subnet?,
    id: NodeID? = nil
  ) throws {
    if WarrenVersion.isOlder(packages.version, than: WarrenVersion.previous) {
      throw Self.refusal(
        "the package has Warren \(packages.version), and a new node needs \(WarrenVersion.previous) or later",
        "check --package")
    }
    for (index, machine) in machines.enumerated() {
      try machine.requireSupported()
      if let twin = nodes.first(where: { $0.machine.fingerprint == machine.fingerprint }) {
        throw Self.refusal("\(twin.machine.destination) and \(machine.destination) are one machine", "name it once")
      }
      if machine.isOccupied, cluster == nil || machine.identity.map({ $0.cluster != cluster }) ?? (index > 0) {
        let owner = machine.identity.map { "node \($0.node) of cluster \($0.cluster)" } ?? "a node of another cluster"
        throw Self.refusal("\(machine.destination) is \(owner)", Self.resetAdvice)
      }
      var node = PlannedNode(
        machine: machine, id: try machine.identity?.node ?? id ?? Self.name(for: machine, among: machines),
        address: try machine.address(in: network),
        isManager: machine.identity.map { $0.role == .manager } ?? (index < managers))
      // An existing node keeps its version: only `cluster upgrade` changes it.
      if machine.version == nil || machine.version != packages.version && !machine.isOccupied {
        node.package = try packages.fitting(machine)
      }
      if let other = nodes.first(where: { $0.id == node.id || $0.address == node.address }) {
        let shared = other.id == node.id ? "\(node.id)" : "\(node.address)"
        throw Self.refusal(
          "\(other.machine.destination) and \(machine.destination) would both be \(shared)",
          "give them different host names, and choose their addresses with --network")
      }
      nodes.append(node)
    }
  }

  /// Names a node after its host name. If the host name is not unique, as on cloned machines, uses the SSH destination.
  private static func name(for machine: Machine, among all: [Machine]) throws -> NodeID {
    let isUnique = all.count { $0.hostname == machine.hostname } == 1 && machine.hostname != "localhost"
    let port = machine.destination.port.map { "-\($0)" } ?? ""
    let names = (isUnique ? [machine.hostname] : []) + [machine.destination.host + port]
    if let name = names.first(where: { $0.isName(upTo: 63) }) { return NodeID(name) }
    throw refusal("\(machine.destination) has no host name of its own", "give it one with hostnamectl")
  }

  package static func refusal(_ what: String, _ remedy: String) -> WarrenError {
    WarrenError(.failedPrecondition, "\(what); nothing was changed; \(remedy)")
  }

  package struct Row: ListDisplayable {
    package static let header = ["MACHINE", "NODE", "ROLE", "ADDRESS", "STEPS"]
    package static let emptyText = "No machines"
    let node: PlannedNode

    package init(node: PlannedNode) {
      self.node = node
    }

    package var identifier: String { node.id.rawValue }

    package var cells: [String] {
      let install = node.package.map { "install Warren \($0.version), " } ?? ""
      let start = node.machine.isOccupied ? node.machine.isRunning ? "check" : "check, resume" : "check, start"
      return [
        "\(node.machine.destination)", identifier, node.isManager ? "manager,worker" : "worker", "\(node.address)",
        install + start,
      ]
    }
  }
}
