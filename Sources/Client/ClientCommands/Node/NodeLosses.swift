import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct NodeLosses: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "losses", abstract: "Show what the loss of each node would do to the services.",
    discussion: example(
      "warren node losses", "warren node losses edge-3", "warren node losses -o json",
      note: "Nothing is changed. The exit code is 1 if a service, a job or a published name would stop."))

  @Argument(help: "Id of one node (default: each node that is up).", completion: .nodeNames) var id: String?
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let losses = try await options.withClient { client in
      if let id { return [try await client.loss(of: id, options.callOptions)] }
      var losses: [Warren_V1_NodeLoss] = []
      for node in try await client.allNodes(options.callOptions) where node.state == .ready {
        losses.append(try await client.loss(of: node.id, options.callOptions))
      }
      return losses
    }
    let text = LossText.render(losses, inFull: id != nil)
    try format.print(losses, ids: losses.filter(\.stopsApplication).map(\.nodeID), text: text)
    if losses.contains(where: \.stopsApplication) { throw ExitCode.failure }
  }
}

extension OutputOptions {
  fileprivate func print(_ losses: [Warren_V1_NodeLoss], ids: [String], text: String) throws {
    guard output == .table else { return Terminal.write(try render(losses, rows: [NodeRow]())) }
    Terminal.write(quiet ? ids.map { $0 + "\n" }.joined() : text)
  }
}
