import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI

struct OperationCancel: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "cancel", abstract: "Stop an operation, and undo the copy that is under way.",
    discussion: example(
      "warren operation cancel 3kq9v0c8m2h7xw1d5r6t",
      note: "Volumes that a drain has moved already stay moved. The deletion of a stack cannot be cancelled."))

  @Argument(help: "Id of the operation.") var id: String
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    try await options.withClient { client in
      let asked = try await client.cancelOperation(id, options.callOptions)
      let operation = try await OperationWait(client: client, timeout: options.settings.convergenceTimeout).wait(
        for: asked)
      guard operation.state == .cancelled else {
        throw WarrenError(
          .failedPrecondition,
          "the \(operation.title) was not cancelled; it has \(operation.state) already; see: warren operation list")
      }
      try format.print(operation.wire, id: id, text: "✓ Cancelled: \(operation.title)\n")
    }
  }
}
