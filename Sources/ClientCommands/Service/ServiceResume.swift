import ArgumentParser
import CommandKit
import WarrenAPI

struct ServiceResume: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "resume", abstract: "Resume a paused rollout.",
    discussion: example("warren service resume web", note: "Failed tasks are tried again, and their failures no longer count."))

  @Argument(help: "Name or id of the service.", completion: .serviceNames) var name: String
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    try await options.withClient { client in
      var service = try await client.changeRollout(name, .resume(true), options.callOptions).service
      if !waiting.detach { service = try await RolloutWait(client: client, timeout: options.convergenceTimeout).wait(for: service) }
      let text = "✓ Rollout \(waiting.detach ? "resumed" : service.rollout.progressWord): \(service.spec.name)\n" + service.whatNext
      try format.print(service, id: service.id, text: text)
    }
  }
}
