import ArgumentParser
import ClientKit
import CommandKit
import WarrenAPI
import WarrenProto

struct NodeActivate: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "activate", abstract: "Let tasks be placed on a node again after a drain.",
    discussion: example("warren node activate edge-3", note: "Tasks move back only with 'warren node rebalance'."))

  @Argument(help: "Id of the node.", completion: .nodeNames) var id: String
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    var request = Warren_V1_UpdateNodeRequest()
    request.id = id
    request.availability = .active
    let node = try await options.call { try await $0.updateNode(request, options: $1) }.node
    try format.print(node, id: node.id, text: "✓ Node is active: \(node.id)\n")
  }
}
