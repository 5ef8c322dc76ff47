import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct AlertTest: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "test", abstract: "Have the leader send a test message now.",
    discussion: example("warren alert test phone"))

  @Argument(help: "Name or id.", completion: .alertNames) var name: String
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let request = Warren_V1_TestAlertRequest.with { $0.name = name }
    let answer = try await options.call { try await $0.testAlert(request, options: $1) }
    try format.print(answer, id: answer.id, text: "✓ Test delivered: \(name)\n")
  }
}
