import ArgumentParser
import CommandKit

struct ServiceResume: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "resume", abstract: "Resume a paused rollout.",
    discussion: example(
      "warren service resume web", note: "Failed tasks are tried again, and their failures no longer count."))

  @OptionGroup var rollout: RolloutOptions

  func run() async throws { try await rollout.run(.resume(true), result: "resumed") }
}
