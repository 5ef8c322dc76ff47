import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import WarrenAPI
import WarrenProto

struct NodeRebalance: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rebalance", abstract: "Move surplus tasks to emptier nodes.",
    discussion: example(
      "warren node rebalance --dry-run", "warren node rebalance",
      note: "Tasks are replaced by their service's update policy, with the same image. None that has data moves."))

  @Flag(help: "Show what would move, and change nothing.") var dryRun = false
  @Flag(help: "Also move the only replica of a Compose service, as a drain does. Its files outside volumes are lost.")
  var singleReplicas = false
  @Flag(inversion: .prefixedNo, help: "Move nothing now, but set whether replicas spread again after a node returns.")
  var automatic: Bool?
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    guard automatic != nil, dryRun || singleReplicas else { return }
    throw ValidationError("--automatic and --no-automatic only change a setting; leave out the other options")
  }

  private func set(automatic: Bool, _ client: WarrenClient) async throws {
    let response = try await client.call {
      try await $0.rebalance(.with { $0.automatic = automatic }, options: options.callOptions)
    }
    try format.print(response, id: "", text: "✓ Automatic rebalancing is \(automatic ? "on" : "off")\n")
  }

  func run() async throws {
    try await options.withClient { client in
      if let automatic { return try await set(automatic: automatic, client) }
      let request = Warren_V1_RebalanceRequest.with {
        $0.dryRun = dryRun
        $0.singleReplicas = singleReplicas
        $0.requestID = newRequestID()
      }
      let response = try await client.call { try await $0.rebalance(request, options: options.callOptions) }
      let verb = dryRun ? "would move" : "moves"
      var lines = response.moves.map { "\($0.name) \(verb) from \($0.fromNodeID) to \($0.toNodeID)\n" }
      lines += response.heldBack.map { "\($0.name) stays on \($0.fromNodeID), because it is the only replica\n" }
      if !response.heldBack.isEmpty {
        lines.append("To move those too, losing their files outside volumes: warren node rebalance --single-replicas\n")
      }
      if lines.isEmpty, response.services.isEmpty { lines = ["No task that may move has a better node.\n"] }
      if dryRun, !response.automatic {
        lines.append("Automatic rebalancing is off; to turn it on: warren node rebalance --automatic\n")
      }
      try format.print(response, id: response.moves.map(\.taskID).joined(separator: "\n"), text: lines.joined())
      if dryRun || waiting.detach { return }
      try await VerdictWait(rolling: response.services.map { ApplyResult(service: $0) }, client, options.settings).wait
      {
        guard format.isText, !$0.service.control.stopped else { return }
        Terminal.line("✓ Service rebalanced: \($0.service.spec.name)")
      }
    }
  }
}
