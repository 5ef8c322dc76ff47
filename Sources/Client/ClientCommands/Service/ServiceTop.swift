import ArgumentParser
import ClientKit
import CommandKit

struct ServiceTop: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "top", abstract: "List the processes in the containers of services.",
    discussion: example("warren service top web", note: "PIDs are those on the node. TIME is processor time."))

  @Argument(help: "Names or ids of the services.", completion: .serviceNames) var names: [String]
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    try await options.withClient {
      try await ProcessListing.show(
        of: names, format: format.output, quiet: format.quiet, client: $0, options: options.settings)
    }
  }
}
