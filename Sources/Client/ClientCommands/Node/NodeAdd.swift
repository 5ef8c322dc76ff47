import ArgumentParser
import ClientKit
import ClusterModel
import ClusterSecurity
import CommandKit
import Machines
import WarrenAPI
import WarrenProto

struct NodeAdd: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "add", abstract: "Install Warren on a machine through SSH, and join it to the cluster.",
    discussion: example(
      "warren node add me@d", "warren node add me@e --manager", note: "If it is interrupted, run it again."))

  @Argument(help: "A machine with Debian or Ubuntu, as [USER@]HOST[:PORT]. The user is root or has sudo.")
  var machine: String
  @Flag(help: "Make it a manager.") var manager = false
  @Option(help: ArgumentHelp("Its name in the cluster (default: its host name).", valueName: "id")) var nodeID: String?
  @Option(help: ArgumentHelp("The cluster's context (also WARREN_CONTEXT).", valueName: "name")) var context: String?
  @Option(
    help: ArgumentHelp(
      "Where the worker reaches a manager that is behind a NAT (repeatable; default: where SSH does).",
      valueName: "host[:port]"), transform: Self.managerAddress)
  var managerAddr: [HostPort] = []
  @OptionGroup var setup: SetupOptions

  func validate() throws {
    if nodeID?.isName(upTo: 63) == false { throw ValidationError("--node-id takes letters, digits, '-', '_' and '.'") }
    if manager, !managerAddr.isEmpty {
      throw ValidationError("--manager-addr is for workers: managers must reach each other at their own addresses")
    }
  }

  private static func managerAddress(_ text: String) throws -> HostPort {
    let isPlain = text.wholeMatch(of: /(?:[\w.-]+|\[[0-9a-fA-F:]+\])(?::\d+)?/) != nil
    if isPlain, let address = HostPort(text) ?? HostPort("\(text):\(OwnPort.api.port)"),
      !["0.0.0.0", "::"].contains(address.host)
    {
      return address
    }
    throw ValidationError("--manager-addr takes HOST or HOST:PORT")
  }

  func run() async throws {
    let destination = try SSHDestination(machine)
    let packages = try WarrenPackage.choices(from: setup.package)
    let (target, name) = try await ClusterTarget.find(context: context)
    let known = name.flatMap { try? ContextDirectory().sshContext($0) }
    let opensFirewall = setup.openFirewall || known?.opensFirewall == true
    var isOutside = false
    let added = try await target.withClient(patience: .seconds(30)) { client in
      let cluster = ClusterID(try await client.call { try await $0.getClusterInfo(.init()) }.clusterID)
      let nodes = try await client.clusterNodes(.defaults)
      let plan = try SetupPlan(
        [try await Machine.inspect(destination)], managers: manager ? 1 : 0, cluster: cluster, packages: packages,
        network: setup.network, id: nodeID.map { NodeID($0) })
      let node = plan.nodes[0]
      try check(node, among: nodes, version: packages.version)
      let others = nodes.filter { $0.id != node.id && (opensFirewall || $0.isManager && $0.state == .ready) }
      let members = try await members(others, of: cluster, known, destination)
      if node.isManager, nodes.count(where: { $0.isManager && $0.id != node.id }) % 2 == 1 {
        Terminal.warn("an even number of managers survives no more failures than one fewer; add another")
      }
      try setup.confirm(plan, "Add \(node.id) to cluster \(name ?? cluster.rawValue)?")
      try await NodeSetup.resumable {
        try await NodeSetup.prepare([node])
        if opensFirewall {
          try await UFWRules.open(node, to: members)
          for member in members { try await UFWRules.open(member, to: [node]) }
        }
        isOutside = try await NodeSetup.join(node, members: members, at: managerAddr, client)
        if nodes.contains(where: { $0.id != node.id }) { try await NodeFirewalls.checkMesh(of: [node.id], client) }
      }
      try await notePorts(on: node.id, client)
      return node
    }
    guard let name, var known else { return }
    if opensFirewall { known.opensFirewall = true }
    if isOutside { known.outsideWorkers = Set((known.outsideWorkers ?? []) + [added.id.rawValue]).sorted() }
    if added.isManager { SudoPassword.noteContext(of: [destination]) }
    known.machines[added.id.rawValue] = destination.url
    if added.isManager, !known.ssh.contains(destination.url) { known.ssh.append(destination.url) }
    try ContextDirectory().keep(known, as: name)
  }

  /// The owner may expect the new node to serve what the others do.
  private func notePorts(on node: NodeID, _ client: WarrenClient) async throws {
    let specs = try await client.allServices(.defaults).map { try ServiceSpec(wire: $0.spec) }
    let closed = specs.compactMap { spec -> String? in
      let ports = spec.task.ports.filter { $0.isPublic == nil && !$0.answersPublicClients(on: node) }.map(\.hostPort)
      return ports.isEmpty ? nil : "\(ports.distinct(by: \.self).abridgedList) of \(spec.name)"
    }
    if closed.isEmpty { return }
    Terminal.notes([
      "on \(node), these ports answer only private clients: \(closed.joined(separator: "; ")); "
        + "to change that, give a service 'x-warren: {public: true}'"
    ])
  }

  private func check(_ node: PlannedNode, among nodes: [ClusterNode], version: String) throws {
    if node.machine.identity != nil {
      guard nodes.contains(where: { $0.id == node.id }) else {
        throw SetupPlan.refusal("\(node.id) was removed from this cluster", SetupPlan.resetAdvice)
      }
      if node.isManager, !managerAddr.isEmpty {
        throw SetupPlan.refusal("\(node.id) is a manager of this cluster", "leave --manager-addr out")
      }
      if manager, !node.isManager {
        throw SetupPlan.refusal("\(node.id) is a worker of this cluster", "run: warren node promote \(node.id)")
      }
      return
    }
    if node.machine.isOccupied, !nodes.contains(where: { $0.id == node.id }) {
      throw SetupPlan.refusal("\(node.machine.destination) has the state of a cluster", SetupPlan.resetAdvice)
    }
    // Refuse a name that an existing node has. A node that has never run is exempt: an interrupted join left it.
    if nodes.contains(where: { $0.id == node.id && !$0.description.runtimeVersion.isEmpty }) {
      throw SetupPlan.refusal(
        "the cluster has a node \(node.id) already",
        "name this one with --node-id, or if that machine is gone, run: warren node remove \(node.id)")
    }
    let versions = Set(nodes.filter(\.isManager).map(\.description.warrenVersion))
    if !versions.contains(version) {
      let running = versions.sorted().joined(separator: " and ")
      throw SetupPlan.refusal(
        "the managers run Warren \(running), not \(version)", "give that version with --package, or upgrade them first")
    }
  }

  /// Connects by SSH to the machines of the existing nodes. Without `--open-firewall`, they are used only to diagnose
  /// blocked ports, so the join continues if a machine is unreachable.
  private func members(
    _ nodes: [ClusterNode], of cluster: ClusterID, _ known: SSHContext?, _ fallback: SSHDestination
  ) async throws -> [PlannedNode] {
    guard setup.openFirewall || known != nil else { return [] }
    let optional = nodes.filter { !setup.openFirewall || $0.state != .ready }.map(\.id)
    let machines = try await ClusterMachines.find(
      nodes, of: cluster, context: known, fallback: fallback, optional: Set(optional))
    for id in optional where (setup.openFirewall || known?.opensFirewall == true) && machines[id] == nil {
      Terminal.warn("SSH does not reach \(id), so it gets no rule; when it is back, run this command again")
    }
    return try nodes.compactMap { node in
      try machines[node.id].map { try PlannedNode(node, on: $0, isManager: node.isManager, network: setup.network) }
    }
  }
}
