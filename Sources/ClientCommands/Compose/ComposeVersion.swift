import ArgumentParser
import CommandKit
import ProgramSupport

struct ComposeVersion: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "version", abstract: "Show Warren's version.",
    discussion: example("warren compose version --short"))

  @Option(name: .shortAndLong, help: "How to print.") var format = RecordFormat.Plain.pretty
  @Flag(help: "Print the number only.") var short = false
  @OptionGroup(visibility: .hidden) var common: ProjectOptions

  func run() async throws {
    let version = WarrenVersion.current
    if short { return Terminal.line(version) }
    Terminal.line(format == .json ? "{\"version\":\"v\(version)\"}" : "Warren Compose version v\(version)")
  }
}
