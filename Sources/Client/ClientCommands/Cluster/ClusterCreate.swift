import ArgumentParser
import ClientKit
import ClusterModel
import ClusterSecurity
import CommandKit
import Machines
import WarrenAPI
import WarrenProto

struct ClusterCreate: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "create", abstract: "Install Warren on machines through SSH, and make a cluster of them.",
    discussion: example(
      "warren cluster create prod me@a me@b me@c", "warren cluster create lab root@pi --package warren_0.9.0_arm64.deb",
      note: "The first three or five become managers; of fewer, the first. If it is interrupted, run it again."))

  @Argument(help: "The name of the new context.") var name: String
  @Argument(help: "Machines with Debian or Ubuntu, as [USER@]HOST[:PORT]. The user is root or has sudo.")
  var machines: [String]
  @OptionGroup var setup: SetupOptions

  func run() async throws {
    let destinations = try machines.map { try SSHDestination($0) }
    let packages = try WarrenPackage.choices(from: setup.package)
    let directory = try ContextDirectory()
    let earlier = try earlierContext(in: directory, first: destinations[0])
    var found: [Machine] = []
    for destination in destinations { found.append(try await Machine.inspect(destination)) }
    if let cluster = earlier?.cluster, found[0].identity?.cluster.rawValue != cluster {
      throw SetupPlan.refusal(
        "context \(name) is of cluster \(cluster), which \(destinations[0]) is not in",
        "choose another name, or run: warren context remove \(name)")
    }
    let isOwn = earlier?.cluster != nil || earlier?.setupID == found[0].setupID
    // An earlier run may have been interrupted before the first node got its certificate. Then no cluster exists yet.
    let isUnfinished = earlier != nil && found[0].isOccupied && found[0].identity == nil && !found[0].isRunning
    let cluster = isUnfinished ? ClusterID("") : isOwn ? found[0].identity?.cluster : nil
    if earlier != nil, cluster == nil, let other = found[0].identity?.cluster {
      throw SetupPlan.refusal(
        "\(destinations[0]) is a node of cluster \(other), which this command may not have started",
        "if it is the right one, first run: warren context add \(name) \(destinations[0].url)")
    }
    let plan = try SetupPlan(
      found, managers: SetupPlan.managerCount(among: found.count), cluster: cluster, packages: packages,
      network: setup.network)
    try setup.confirm(plan, "Create cluster \(name)?")

    var context = earlier ?? SSHContext(ssh: [])
    let setupID = context.setupID ?? ClusterID.random().rawValue
    context.setupID = setupID
    if setup.openFirewall { context.opensFirewall = true }
    context.ssh = (plan.nodes.filter(\.isManager).map(\.machine.destination.url) + context.ssh).distinct(by: \.self)
    for node in plan.nodes { context.machines[node.id.rawValue] = node.machine.destination.url }
    try await NodeSetup.resumable {
      try await NodeSetup.prepare(plan.nodes)
      for node in plan.nodes where setup.openFirewall { try await UFWRules.open(node, to: plan.nodes) }
      try directory.keep(context, as: name)
      try await NodeSetup.initialize(plan.nodes[0], setupID: setupID)
      let first = SSHContext(ssh: [destinations[0].url])
      try await ClusterTarget.ssh(first).withClient(patience: .seconds(30)) { client in
        // Save the cluster's id before other nodes join, because an interrupted join can leave no quorum.
        let info = try await StaleReads.allowed { try await client.call { try await $0.getClusterInfo(.init()) } }
        context.cluster = info.clusterID
        try directory.keep(context, as: name)
        for (index, node) in plan.nodes.enumerated().dropFirst() {
          try await NodeSetup.join(node, members: Array(plan.nodes[..<index]), client)
        }
        guard try await MembershipWait(client: client).isReady(plan.nodes[0].id.rawValue) else {
          throw WarrenError(.deadlineExceeded, "node \(plan.nodes[0].id) is not ready; see: journalctl -u warren")
        }
        if plan.nodes.count > 1 { try await NodeFirewalls.checkMesh(of: Set(plan.nodes.map(\.id)), client) }
      }
    }
    try directory.choose(name)
    SudoPassword.noteContext(of: context.managers)
    Terminal.line("✓ Cluster created: \(name), which is now the context in use\n\nNext: warren compose up -d")
  }

  /// Returns the context saved by an earlier run of this command, if any. Throws if another context has the same name.
  private func earlierContext(in directory: ContextDirectory, first: SSHDestination) throws -> SSHContext? {
    try ContextDirectory.check(name)
    guard directory.names.contains(name) else { return nil }
    if let context = try directory.sshContext(name), context.managers.contains(first) { return context }
    throw WarrenError(
      .alreadyExists,
      "context \(name) exists, and \(first) is not a manager in it; nothing was changed; choose another name, "
        + "or add a machine with 'warren node add'")
  }
}
