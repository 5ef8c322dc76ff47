import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Machines
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct NodeDemote: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "demote", abstract: "Demote a manager to a worker.",
    discussion: example(
      "warren node demote edge-3",
      note:
        "A leader hands over first. Its Raft log is deleted, and its containers keep running. It is refused if the other managers "
        + "would lose their quorum."))

  @Argument(help: "Id of the node.", completion: .nodeNames) var id: String
  @Flag(help: "Even if the remaining managers lose their quorum.") var force = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    try await options.withClient { client in
      let request = Warren_V1_ChangeNodeRoleRequest.with { ($0.id, $0.role, $0.force) = (id, .worker, force) }
      let answer = try await client.call { try await $0.changeNodeRole(request, options: options.callOptions) }
      for note in answer.notes { Terminal.note("Note: \(note)") }
      var isDone = waiting.detach ? false : try await MembershipWait(client: client).isWorker(id)
      if isDone, answer.node.restartsForRole { isDone = try await awaitRestart(client) }
      let text =
        isDone ? "✓ Node is a worker: \(id)\n" : "✓ Node becomes a worker: \(id); its own daemon says when it is one\n"
      try format.print(answer.node, id: id, text: text)
    }
    try await options.settings.sshContext()?.context.warnOfOutsideWorkers()
  }

  /// Waits for the demoted node to restart as a worker. Returns false if the manager that this client uses has become
  /// unreachable, so that the restart cannot be confirmed.
  private func awaitRestart(_ client: WarrenClient) async throws -> Bool {
    let wait = MembershipWait(client: client, patience: options.settings.timeout ?? .seconds(60))
    if try await wait.hasRestarted(id) { return true }
    guard (try? await client.node(id)) != nil else { return false }
    throw WarrenError(
      .deadlineExceeded,
      "node \(id) is no longer a manager, but has not started as a worker; 'journalctl -u warren' there says why; "
        + "a machine that was only a manager needs containerd now")
  }
}
