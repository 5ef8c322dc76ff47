import ArgumentParser
import CommandKit
import WarrenAPI

struct ServicePromote: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "promote", abstract: "Promote a staged canary or blue-green rollout.",
    discussion: example(
      "warren service promote web",
      note: "A canary moves to its next share, or to all tasks. Blue-green switches traffic to the new tasks, and keeps the old ones for a"
        + " while."))

  @Argument(help: "Name or id of the service.", completion: .serviceNames) var name: String
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    try await options.withClient { client in
      var service = try await client.changeRollout(name, .promote(true), options.callOptions).service
      if !waiting.detach { service = try await RolloutWait(client: client, timeout: options.convergenceTimeout).wait(for: service) }
      let text = "✓ Rollout \(waiting.detach ? "promoted" : service.rollout.progressWord): \(service.spec.name)\n" + service.whatNext
      try format.print(service, id: service.id, text: text)
    }
  }
}
