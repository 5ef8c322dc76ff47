import ArgumentParser
import ClientKit
import CommandKit
import WarrenAPI
import WarrenProto

struct ServiceInspect: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "inspect", abstract: "Show everything about a service.",
    discussion: example("warren service inspect web", "warren service inspect web -o json"))

  @Argument(help: "Name or id of the service.", completion: .serviceNames) var name: String
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let answer = try await options.call { try await $0.getService(.with { $0.id = name }, options: $1) }
    let head = [
      ("Name", answer.service.spec.name), ("ID", answer.service.id),
      ("Replicas", "\(answer.tally.running)/\(answer.tally.desired)\(answer.tally.troubleWords)"),
      ("Virtual IP", answer.service.virtualIp), ("Waits", answer.service.waitingWords),
    ]
    try format.print(answer.service, id: answer.service.id, head: head)
  }
}
