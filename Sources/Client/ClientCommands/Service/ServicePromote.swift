import ArgumentParser
import CommandKit

struct ServicePromote: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "promote", abstract: "Promote a staged canary or blue-green rollout.",
    discussion: example(
      "warren service promote web",
      note:
        "A canary moves to its next share, or to all tasks. Blue-green switches traffic to the new tasks, and keeps the old ones for a"
        + " while."))

  @OptionGroup var rollout: RolloutOptions

  func run() async throws { try await rollout.run(.promote(true), result: "promoted") }
}
