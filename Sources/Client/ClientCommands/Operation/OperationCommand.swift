import ArgumentParser
import CommandKit

struct OperationCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "operation", abstract: "Follow the moves, drains and deletions that the managers carry out.",
    discussion: example("warren operation list", "warren operation cancel 3kq9v0c8m2h7xw1d5r6t"),
    subcommands: [OperationList.self, OperationCancel.self])
}
