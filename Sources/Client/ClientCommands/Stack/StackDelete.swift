import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct StackDelete: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "delete", abstract: "Delete stacks with their services, networks, secrets and configs.",
    discussion: example(
      "warren stack delete shop", "warren stack delete shop --volumes",
      note: "Volumes are kept. Nothing external is deleted. Once begun, the managers finish it without this command."),
    aliases: ["rm", "remove", "down"])

  @Argument(help: "Names of stacks (default: the one that 'stack deploy' would use here).") var names: [String] = []
  @Flag(help: "Also move their volumes to the trash. The data of paths is always kept.") var volumes = false
  @Flag(help: "With --volumes: delete the data at once, not to the trash.") var now = false
  @OptionGroup var lookup: StackLookup
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    if now, !volumes { throw ValidationError("--now needs --volumes") }
  }

  func run() async throws {
    let names = names.isEmpty ? [try lookup.name()] : names
    try await options.withClient { client in
      let operations = try await client.deleteStacks(names, withVolumes: volumes, now: now, options.callOptions)
      var failure: WarrenError?
      for operation in operations {
        failure = try await follow(operation, client) ?? failure
      }
      if let failure { throw failure }
    }
  }

  /// Waits until one stack is deleted. Returns any error instead of throwing it, so the caller can go on to the next.
  private func follow(_ started: Warren_V1_Operation, _ client: WarrenClient) async throws -> WarrenError? {
    if waiting.detach {
      try report(started.subject, as: "Deletion of stack \(started.subject) has begun\n")
      return nil
    }
    let operation = try await OperationWait(client: client, timeout: options.settings.convergenceTimeout).wait(
      for: started)
    operation.printCleanup(isText: format.isText)
    if operation.failure == nil { try report(operation.subject) }
    return operation.failure?.error
  }

  private func report(_ name: String, as text: String? = nil) throws {
    let message = Google_Protobuf_Struct(texts: ["name": name])
    try format.print(message, id: name, text: text ?? "✓ Stack deleted: \(name)\n")
  }
}
