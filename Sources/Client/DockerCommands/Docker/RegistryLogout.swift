package import ArgumentParser
import ClientKit
import CommandKit

package struct RegistryLogout: AsyncParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "logout", abstract: "Delete the login for a registry, on every node.",
    discussion: example("warren registry logout registry.local:5000", note: "Images that nodes have pulled stay."))

  @OptionGroup var registry: RegistryArgument
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  package init() {}

  package func run() async throws {
    let answer = try await options.withClient {
      try await $0.deleteSecret(.registry, registry.host, options.callOptions)
    }
    try format.print(answer, id: registry.host, text: "✓ Login deleted: \(registry.host)\n")
  }
}
