import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct AlertDelete: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "delete", abstract: "Delete an alert, with the messages that still wait for it.",
    discussion: example("warren alert delete phone"), aliases: ["rm"])

  @Argument(help: "Name or id.", completion: .alertNames) var name: String
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let request = Warren_V1_DeleteAlertRequest.with {
      $0.name = name
      $0.requestID = newRequestID()
    }
    let answer = try await options.call { try await $0.deleteAlert(request, options: $1) }
    try format.print(answer, id: answer.id, text: "✓ Alert deleted: \(name)\n")
  }
}
