import ClientKit
package import ClusterModel
import CommandKit
import Foundation
import SwiftProtobuf
package import WarrenAPI
import WarrenProto

/// The steps that turn a machine into a node. Each checks whether it is still needed, so any can be repeated.
package enum NodeSetup {
  private struct DoctorCheck: Decodable {
    var name: String
    var outcome: String
    var detail: String
    var fix: String

    /// The suggested fix. `cluster create` and `node add` take no daemon options, so if the fix mentions such an
    /// option, this adds a note that lists the commands that accept it.
    var advice: String {
      guard fix.contains("with --") else { return fix }
      return "\(fix); that option is of 'warren cluster init', 'manager join' and 'worker start', "
        + "so run one of those there"
    }
  }

  /// Installs and checks all machines concurrently. If one machine fails, its error is printed at once and the other
  /// machines continue, since dpkg must not be interrupted.
  package static func prepare(_ nodes: [PlannedNode]) async throws {
    if nodes.count == 1 { return try await prepare(nodes[0]) }
    let failures = await withTaskGroup(of: (node: NodeID, code: WarrenError.Code)?.self) { group in
      for node in nodes {
        group.addTask {
          do { try await prepare(node) } catch {
            Terminal.safeNote("error: \(WarrenError.message(of: error))")
            return (node.id, (error as? WarrenError)?.code ?? .failedPrecondition)
          }
          return nil
        }
      }
      return await group.compactMap(\.self).reduce(into: []) { $0.append($1) }
    }
    guard let first = failures.first else { return }
    let names = failures.map(\.node.rawValue).sorted().joined(separator: ", ")
    throw WarrenError(first.code, "\(names) could not be prepared, for the reasons above")
  }

  private static func prepare(_ node: PlannedNode) async throws {
    let machine = node.machine.destination
    if let package = node.package {
      Terminal.note("Installing Warren \(package.version) on \(node.id)")
      try await package.install(on: machine)
    }
    let report = try await machine.run("warren doctor -o json || [ $? = 1 ]", to: "run warren doctor")
    guard let checks = try? JSONDecoder().decode([DoctorCheck].self, from: Data(report.utf8)) else {
      throw WarrenError(.failedPrecondition, "warren doctor gives no report on \(machine); run it there")
    }
    // Skip the warnings about ports, which `NodeFirewalls` tests from the other machines.
    for check in checks where check.outcome == "warning" && !["cluster ports", "mesh"].contains(check.name) {
      Terminal.warn("\(node.id): \(check.name): \(check.detail); \(check.advice)")
    }
    let failed = checks.filter { $0.outcome == "failure" }.map { "\($0.name): \($0.detail) (\($0.advice))" }
    if failed.isEmpty { return Terminal.safeLine("✓ Machine checked: \(node.id)") }
    throw WarrenError(.failedPrecondition, "\(machine) cannot be a node; \(failed.joined(separator: "; "))")
  }

  package static func initialize(_ node: PlannedNode, setupID: String) async throws {
    if node.machine.isRunning { return }
    let command = """
      warren cluster init --detach \(identityFlags(of: node)) >/dev/null
      echo \(setupID.shellQuoted) "$(cksum </var/lib/warren/security/identity)" >/run/warren-setup
      """
    try await node.machine.destination.run(command, to: "start the cluster")
    Terminal.safeLine("✓ Cluster started: \(node.id)")
  }

  /// Joins a node to the cluster, and returns once the node is ready. A manager must also have become a voter.
  /// - Parameters:
  ///   - members: the existing nodes that are reachable over SSH. They are used to check the ports.
  ///   - given: manager addresses to use instead of the advertised ones. If any are given, a running node is restarted.
  /// - Returns: whether the node uses manager addresses other than the advertised ones.
  @discardableResult
  package static func join(
    _ node: PlannedNode, members: [PlannedNode], at given: [HostPort] = [], _ client: WarrenClient
  ) async throws -> Bool {
    let known = try await client.clusterNodes(.defaults)
    var isOutside = !given.isEmpty
    if !node.machine.isRunning || !given.isEmpty || !known.contains(where: { $0.id == node.id }) {
      let detours = given.isEmpty ? try await NodeFirewalls.check(node, against: members, known: known) : [:]
      if !detours.isEmpty { isOutside = true }
      for (manager, address) in detours.sorted(on: \.key) {
        Terminal.safeNote("Note: \(node.id) does not reach \(manager) at its own address, and uses \(address)")
      }
      let request = Warren_V1_GenerateJoinTokenRequest.with {
        $0.role = node.isManager ? .manager : .worker
        $0.ttl = Duration.seconds(1800).wire
      }
      let token = try await client.call { try await $0.generateJoinToken(request) }.token
      let own = known.filter { $0.isManager && $0.id != node.id }.map { detours[$0.id]?.description ?? $0.apiAddress }
      let managers = (given.isEmpty ? own : given.map(\.description)).joined(separator: ",")
      if node.machine.isRunning, !given.isEmpty {
        try await node.machine.destination.run("systemctl stop warren.service", to: "stop Warren")
      }
      let verb = node.isManager ? "manager join --leader" : "worker start --manager"
      try await node.machine.destination.run(
        "warren \(verb) \(managers.shellQuoted) --token-file - --detach \(identityFlags(of: node))",
        input: ScriptInput(text: token + "\n"), to: "join the cluster")
    }
    let wait = MembershipWait(client: client, patience: .seconds(120))
    guard try await wait.isReady(node.id.rawValue), try await node.isManager ? wait.votes(node.id.rawValue) : true
    else {
      throw WarrenError(
        .deadlineExceeded, "node \(node.id) has joined, but is not ready; see 'journalctl -u warren' on it")
    }
    Terminal.safeLine("✓ \(node.isManager ? "Manager" : "Worker") joined: \(node.id)")
    return isOutside
  }

  private static func identityFlags(of node: PlannedNode) -> String {
    // Pass the address to a worker too, which stores it for a later promotion.
    "--node-id \(node.id.rawValue.shellQuoted) --advertise-addr \(node.address)"
  }

  /// Runs the steps. Any error is extended with the advice to run the command again.
  package static func resumable(_ steps: () async throws -> Void) async throws {
    do { try await steps() } catch let error as WarrenError where !error.message.contains("this command again") {
      throw WarrenError(error.code, "\(error.message); fix that, and run this command again")
    }
  }
}
