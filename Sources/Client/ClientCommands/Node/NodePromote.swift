import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Machines
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct NodePromote: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "promote", abstract: "Promote a worker to a manager.",
    discussion: example(
      "warren node promote edge-3",
      note:
        "It listens on ports 8080 and 7946 (24782 beside Swarm); if it cannot, it stays a worker. "
        + "Its containers keep running. The command waits until it votes."))

  @Argument(help: "Id of the node.", completion: .nodeNames) var id: String
  @OptionGroup var options: GlobalOptions
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let firewall = try await options.settings.contextWithFirewall()
    try await options.withClient { client in
      if let firewall { try await UFWRules.followPromotion(of: NodeID(id), firewall, client) }
      let request = Warren_V1_ChangeNodeRoleRequest.with { ($0.id, $0.role) = (id, .manager) }
      let answer = try await client.call { try await $0.changeNodeRole(request, options: options.callOptions) }
      for note in answer.notes { Terminal.note("Note: \(note)") }
      if !waiting.detach,
        try await !MembershipWait(client: client, patience: options.settings.timeout ?? .seconds(60)).votes(id)
      {
        throw WarrenError(
          .deadlineExceeded,
          "node \(id) is to be a manager, and does not vote yet; promotion continues; check its log, and that TCP 7946 "
            + "(24782 beside Swarm) is open between it and the other managers, "
            + "or take it back: warren node demote \(id)"
        )
      }
      let text = waiting.detach ? "✓ Node becomes a manager: \(id)\n" : "✓ Node is a manager: \(id)\n"
      try format.print(answer.node, id: id, text: text)
    }
    // Save the new manager's SSH URL in the context, so that the context still works if the old managers are demoted.
    guard case (let name, var context)? = try await options.settings.sshContext(), let url = context.machines[id],
      !context.ssh.contains(url)
    else { return }
    context.ssh.append(url)
    try ContextDirectory().keep(context, as: name)
  }
}
