import ArgumentParser
import CommandKit
import ProgramSupport

struct ComposeVersion: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "version", abstract: "Show Warren's version.",
    discussion: example("warren compose version --short"))

  @Option(name: .shortAndLong, help: "How to print.") var format = RecordFormat.Plain.pretty
  @Flag(help: "Print the number only.") var short = false
  @Flag(help: .private) var asDocker = false
  @OptionGroup(visibility: .hidden) var common: ProjectOptions

  func run() async throws {
    let version = asDocker ? DockerVersion.compose : WarrenVersion.current
    if short { return Terminal.line(version) }
    if format == .json { return Terminal.line("{\"version\":\"v\(version)\"}") }
    Terminal.line(
      asDocker
        ? "Docker Compose version v\(version) (Warren \(WarrenVersion.current))" : "Warren Compose version v\(version)")
  }
}
