import ArgumentParser
import CommandKit

struct NodeCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "node",
    abstract: "Add and list the cluster's machines, take them out of service, and choose which are managers.",
    discussion: example("warren node add me@server4", "warren node list", "warren node drain edge-3"),
    subcommands: [
      NodeList.self, NodeInspect.self, NodeLosses.self, NodeDrain.self, NodeActivate.self, NodeLabel.self,
      NodePromote.self,
      NodeDemote.self, NodeRemove.self, NodeRebalance.self, NodeAdd.self,
    ])
}
