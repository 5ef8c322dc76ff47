import ArgumentParser
import ClusterModel
import CommandKit
import SwiftProtobuf
import WarrenAPI

struct StackDelete: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "delete", abstract: "Delete stacks with their services, networks, secrets and configs.",
    discussion: example("warren stack delete shop", "warren stack delete shop --volumes", note: "Volumes are kept. Nothing external is deleted."),
    aliases: ["rm", "remove", "down"])

  @Argument(help: "Names of stacks.") var names: [String]
  @Flag(help: "Also delete their volumes, with the data.") var volumes = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    try await options.withClient { client in
      // A wrong name is reported before anything is deleted.
      var stacks: [StackMembers] = []
      for name in names { stacks.append(try await StackMembers(name, client, options)) }
      if let missing = stacks.first(where: \.isEmpty) { throw WarrenError.noStack(missing.name) }
      for stack in stacks {
        try await stack.delete(withVolumes: volumes, isText: format.output == .table && !format.quiet)
        try format.print(
          Google_Protobuf_Struct(fields: ["name": .init(stringValue: stack.name)]), id: stack.name, text: "✓ Stack deleted: \(stack.name)\n")
      }
    }
  }
}
