import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import WarrenAPI
import WarrenProto

struct VolumeMove: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "move", abstract: "Copy a volume to another node, and restart its services there.",
    discussion: example(
      "warren volume move pgdata --to edge-2", "warren volume move pgdata --detach",
      note: "Where the nodes reach each other, the services stop only while the last changes are copied. "
        + "Volumes that a task uses together move together. The managers finish the move without this command; "
        + "run it again to follow. Ctrl-C and --timeout cancel it, and the volumes stay where they were."))

  @Argument(help: "Name or id.", completion: .volumeNames) var name: String
  @Option(
    help: ArgumentHelp("The node (default: its standby's, or the fitting one with the fewest tasks).", valueName: "id"),
    completion: .nodeNames)
  var to = ""
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    try await options.withClient { client in
      let serviceWait = waiting.serviceWait(client, options.settings)
      let start = { try await client.startMove(ofVolume: name, to: to, options.callOptions) }
      let wait = OperationWait(client: client, timeout: options.settings.timeout)
      let operation = try await waiting.detach ? ClusterOperation(wire: start()) : wait.run(start)
      for finding in operation.findings where finding.kind != .moved { finding.printNote() }
      try operation.requireSuccess()
      let moved = Warren_V1_MoveVolumeProgress(operation)
      if !operation.isFinished {
        return try format.print(moved, id: name, text: "Move of \(name) to \(moved.nodeID) has begun\n")
      }
      try await serviceWait?.forUsers(ofVolumes: moved.names)
      let text = moved.names.map { "✓ Volume moved to \(moved.nodeID): \($0)\n" }.joined()
      let unmoved = "✓ Volume is on \(moved.nodeID) already: \(name)\n"
      try format.print(moved, id: name, text: text.isEmpty ? unmoved : text)
    }
  }
}

extension Warren_V1_MoveVolumeProgress {
  /// Builds the message that `volume move` prints as JSON.
  fileprivate init(_ operation: ClusterOperation) {
    self.init()
    names = operation.volumes
    nodeID = operation.targetNode?.rawValue ?? ""
    step = operation.isFinished ? "done" : "\(operation.step)"
  }
}
