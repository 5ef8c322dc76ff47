import ArgumentParser
import ClientKit
import CommandKit
import WarrenAPI
import WarrenProto

struct NodeInspect: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "inspect", abstract: "Show everything about a node.",
    discussion: example("warren node inspect edge-1", "warren node inspect edge-1 -o json"))

  @Argument(help: "Id of the node.", completion: .nodeNames) var id: String
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let node = try await options.withClient { try await $0.node(id, options.callOptions) }
    let row = NodeRow(node: node).cells
    let head = [
      ("ID", node.id), ("Role", row[1]), ("Status", row[2]), ("CPU", row[3]), ("Memory", row[4]),
      ("Message", node.explanation),
    ]
    try format.print(node, id: node.id, head: head)
  }
}
