import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Machines
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct NodeRemove: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "remove", abstract: "Remove a node from the cluster.",
    discussion: example(
      "warren node remove edge-3", "warren node remove edge-3 --force",
      note:
        "Drain it first if it is up, or run 'warren leave' on it. Its tasks are replaced, and its daemon stops its containers and "
        + "ends. It is refused if the other managers would lose their quorum."),
    aliases: ["rm"])

  @Argument(help: "Id of the node.", completion: .nodeNames) var id: String
  @Flag(help: "Even if it runs tasks, or the remaining managers lose their quorum.") var force = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let firewall = try await options.settings.contextWithFirewall()
    try await options.withClient { client in
      let request = Warren_V1_RemoveNodeRequest.with {
        $0.id = id
        $0.force = force
        $0.requestID = newRequestID()
      }
      let wasManager = (try? await client.node(id, options.callOptions))?.roles.contains(.manager) == true
      let answer = try await client.call { try await $0.removeNode(request, options: options.callOptions) }
      for note in answer.notes { Terminal.note("Note: \(note)") }
      var isDone = !answer.underWay
      if !isDone { isDone = try await MembershipWait(client: client).isGone(id) }
      let text = isDone ? "✓ Node removed: \(id)\n" : "✓ Node is leaving: \(id); its own daemon says when it is out\n"
      let result: Google_Protobuf_Struct = ["id": .init(stringValue: id), "removed": .init(boolValue: isDone)]
      try format.print(result, id: id, text: text)
      if wasManager { try await options.settings.sshContext()?.context.warnOfOutsideWorkers() }
      guard let firewall else { return }
      // Close the firewall ports only after the node has left the cluster, because a manager needs them to leave.
      do {
        guard isDone else { throw WarrenError(.unavailable, "the node has not left yet") }
        try await UFWRules.followRemoval(of: NodeID(id), firewall, client)
      } catch let error as WarrenError {
        let command = UFWRules.command(closingTo: NodeID(id))
        Terminal.warn("ufw still admits \(id) (\(error.message)); run on the other nodes: \(command)")
      }
    }
  }
}
