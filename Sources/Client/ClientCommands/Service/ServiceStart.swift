import ArgumentParser
import CommandKit

struct ServiceStart: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "start", abstract: "Start services that are stopped or have ended.",
    discussion: example(
      "warren service start web db",
      note: "Services start in their start order."))

  @OptionGroup var control: ControlOptions

  func run() async throws { try await control.run(.start, result: "started") }
}
