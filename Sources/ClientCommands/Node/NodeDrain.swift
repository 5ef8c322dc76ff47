import ArgumentParser
import ClusterModel
import CommandKit
import Manifests
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct NodeDrain: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "drain", abstract: "Move a node's tasks to other nodes, and place no new ones there.",
    discussion: example(
      "warren node drain edge-3", "warren node drain edge-3 --deadline 1m",
      note: "Where possible a task runs until its replacement does. 'warren node activate' ends the drain."))

  @Argument(help: "Id of the node.", completion: .nodeNames) var id: String
  @Option(
    parsing: .unconditional,
    help: ArgumentHelp("Stop the remaining tasks after this time, replaced or not; 0 for at once (default: 5m).", valueName: "duration"),
    transform: DurationText.parse)
  var deadline: Duration?
  @Flag(help: "First move its volumes to other nodes. Without this, tasks whose data is here stay and keep running.") var moveVolumes = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    try await options.withClient { client in
      let reasons = moveVolumes ? try await moveAllVolumes(client) : [:]
      let grace = deadline ?? .seconds(300)
      let tasks = waiting.detach ? [] : try await client.allTasks(service: "", node: id, currentOnly: false, options.callOptions)
      var request = Warren_V1_UpdateNodeRequest()
      request.id = id
      request.availability = .drain
      request.drainGrace = grace.wire
      let node = try await client.call { [request] in try await $0.updateNode(request, options: options.callOptions) }.node
      if !waiting.detach { try await client.showDrain(of: node.id, timeout: options.timeout ?? Self.patience(grace, tasks)) }
      try await sayWhatStays(on: node.id, reasons, client)
      if format.quiet, format.output == .table { return Terminal.line(node.id) }
      let text = waiting.detach ? "✓ Node is draining: \(node.id)\n" : "✓ Node drained: \(node.id)\n"
      Terminal.write(try Output.render(node, text: text, format: format.output))
    }
  }

  /// - Returns: by name, why a volume cannot move.
  private func moveAllVolumes(_ client: WarrenClient) async throws -> [String: String] {
    let node = try await client.call { try await $0.getNode(.with { $0.id = id }, options: options.callOptions) }.node.id
    var (moved, reasons): ([String], [String: String]) = ([], [:])
    for volume in try await client.allVolumes(options.callOptions).volumes where volume.nodeID == node && !moved.contains(volume.name) {
      do {
        let result = try await client.moveVolume(volume.name, to: "", options.streamOptions)
        Terminal.write(result.text, to: format.output == .table && !format.quiet ? .output : .error)
        moved += result.names
      } catch let error as WarrenError where error.code == .failedPrecondition {
        reasons[volume.name] = error.message
      }
    }
    if !waiting.detach { try await client.awaitUsers(of: moved, options) }
    return reasons
  }

  private func sayWhatStays(on node: String, _ reasons: [String: String], _ client: WarrenClient) async throws {
    let tasks = try await client.allTasks(service: "", node: node, currentOnly: true, options.callOptions)
    for task in tasks where task.isPinned && !task.status.state.isTerminal {
      Terminal.note("note: \(task.displayName) stays and keeps running, because \(task.pinnedData) is on \(node)")
    }
    for volume in try await client.volumesIfAny(options.callOptions) where volume.nodeID == node {
      Terminal.note(TextTable.singleLine("note: " + (reasons[volume.name] ?? "volume \(volume.name) stays; --move-volumes moves it")))
    }
  }

  /// How long a drain may last: tasks stay until its deadline, and then have their own time to stop. The rest is for managers and workers that are
  /// slow.
  static func patience(_ grace: Duration, _ tasks: [Warren_V1_Task]) -> Duration {
    grace + (tasks.map { Duration(wire: $0.spec.container.stopGrace) }.max() ?? .zero) + .seconds(300)
  }
}
