import ArgumentParser
import CommandKit

struct ContextCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "context", abstract: "Reach clusters from elsewhere, through SSH or with a certificate.",
    discussion: example(
      "warren context export laptop.json", "warren context import prod laptop.json", "warren context use prod"),
    subcommands: [
      ContextAdd.self, ContextExport.self, ContextImport.self, ContextUse.self, ContextList.self, ContextRemove.self,
      ContextRevoke.self,
    ])
}
