import ArgumentParser
import CommandKit

struct StartCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "start", abstract: "Run the node of a data directory.",
    discussion: example(
      "warren start", "warren start --data-dir /srv/warren --log-format json",
      note: "The systemd unit runs this. Options given here replace the stored ones."))

  @OptionGroup var options: DaemonOptions

  func run() async throws { try await options.run(.start) }
}
