import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import WarrenAPI
import WarrenProto

struct StackUpdateCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "update", abstract: "Take the new images of a stack's tags, after trying them on a copy of its data.",
    discussion: example(
      "warren stack update shop", "warren stack update shop web worker",
      note: "It pulls, backs up, rehearses and deploys, and rolls back if the deploy fails. It never changes a tag. "
        + "The managers finish it without this command."))

  @Argument(help: "Name of the stack.") var name: String
  @Argument(help: "Services of the stack (default: all).") var services: [String] = []
  @Flag(help: "Deploy without trying the images on a copy first.") var noRehearsal = false
  @Option(help: ArgumentHelp("Do not copy this volume or path, this once (repeatable).", valueName: "name"))
  var noCopy: [String] = []
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let request = Warren_V1_StartUpdateRequest.with {
      $0.stack = name
      $0.services = services
      $0.noRehearsal = noRehearsal
      $0.noCopy = noCopy
    }
    try await options.withClient { client in
      let updates = UpdateWait(client, options.settings)
      let started = try await client.startUpdate(request, options.callOptions)
      if waiting.detach {
        let text = "Update of stack \(name) has begun; see: warren operation list\n"
        return try format.print(started, id: started.id, text: text)
      }
      let operation = try await updates.wait(for: started)
      try format.print(operation.wire, id: started.id, text: summary(of: operation))
      try operation.requireSuccess()
    }
  }

  private func summary(of operation: ClusterOperation) -> String {
    guard operation.state == .succeeded, let changes = operation.update?.changes else { return "" }
    if changes.isEmpty { return "No new image was found; nothing was changed\n" }
    let short = { (digest: String) in digest.trimmingPrefix("sha256:").prefix(12) }
    let lines = changes.map { "  \($0.service): \($0.image) \(short($0.oldDigest)) → \(short($0.newDigest))\n" }
    return SafeText.lines("✓ Stack updated: \(name)\n" + lines.joined())
  }
}
