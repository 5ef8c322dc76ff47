import ArgumentParser
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct VolumeMove: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "move", abstract: "Stop a volume's users, copy it to another node, verify it, and start them there.",
    discussion: example(
      "warren volume move pgdata --to edge-2",
      note: "Volumes that a task uses together move together. If the move is interrupted, they stay where they were."))

  @Argument(help: "Name or id.", completion: .volumeNames) var name: String
  @Option(help: ArgumentHelp("The node (default: the fitting one with the fewest tasks).", valueName: "id"), completion: .nodeNames) var to = ""
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    try await options.withClient { client in
      let moved = try await client.moveVolume(name, to: to, options.streamOptions)
      if !waiting.detach { try await client.awaitUsers(of: moved.names, options) }
      try format.print(moved, id: name, text: moved.names.isEmpty ? "✓ Volume is on \(moved.nodeID) already: \(name)\n" : moved.text)
    }
  }
}

extension WarrenClient {
  /// Waits until the services that use these volumes run again.
  func awaitUsers(of volumes: [String], _ options: GlobalOptions) async throws {
    let names = try await allVolumes(options.callOptions).volumes.filter { volumes.contains($0.name) }.flatMap(\.services)
    for name in Set(names).sorted() {
      let service = try ClusterService(wire: try await service(name, options.callOptions))
      try await ConvergenceWait(client: self, serviceID: service.id.rawValue, timeout: options.convergenceTimeout)
        .wait(for: ServiceProgress(name: name, goal: .running(replicas: service.spec.mode.replicas)))
    }
  }
}
