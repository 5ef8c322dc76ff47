import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct ContextAdd: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "add", abstract: "Add a context that reaches managers through SSH.",
    discussion: example(
      "warren context add prod ssh://me@m1,ssh://me@m2",
      note: "The user must be root, in the group warren, or have 'sudo -n'. It is an administrator of the cluster."))

  @Argument(help: "The name to keep it under.") var name: String
  @Argument(help: "The managers, separated by commas: ssh://[USER@]HOST[:PORT].") var managers: String

  func run() async throws {
    let destinations = try SSHDestination.list(managers)
    let directory = try ContextDirectory()
    try ContextDirectory.check(name)
    var context = SSHContext(ssh: destinations.map(\.url))
    if directory.names.contains(name) {
      guard let old = try directory.sshContext(name) else {
        throw WarrenError(.alreadyExists, "context \(name) exists, and holds a key; remove it, or choose another name")
      }
      context.machines = old.machines
      context.opensFirewall = old.opensFirewall
      context.outsideWorkers = old.outsideWorkers
    }
    let target = ClusterTarget.ssh(context)
    context.cluster = try await target.withClient(mayBeStale: true, checksVersions: false) { client in
      try await client.call { try await $0.getClusterInfo(.init()) }.clusterID
    }
    try directory.keep(context, as: name)
    Terminal.write(
      """
      ✓ Context added: \(name)
        Cluster: \(context.cluster ?? "")

      To use it: warren context use \(name), or --context \(name) with any command.

      """)
  }
}
