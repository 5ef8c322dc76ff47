import ArgumentParser
import ClientKit
import CommandKit
import WarrenAPI

struct ServicePause: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "pause", abstract: "Pause a rollout.",
    discussion: example("warren service pause web", note: "Every task stays at the revision that it has."))

  @Argument(help: "Name or id of the service.", completion: .serviceNames) var name: String
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    try await options.withClient { client in
      let service = try await client.changeRollout(name, .pause(true), options.callOptions).service
      try format.print(service, id: service.id, text: "✓ Rollout paused: \(service.spec.name)\n")
    }
  }
}
