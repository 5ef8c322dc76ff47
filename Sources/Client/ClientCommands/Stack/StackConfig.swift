import ArgumentParser
import ClientKit
import CommandKit
import Manifests
import WarrenAPI

struct StackConfig: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "config", abstract: "Print Compose files as one: merged, and with their variables filled in.",
    discussion: example(
      "warren stack config", "warren stack config -c compose.yaml -c production.yaml -o json",
      note: "It needs no cluster."))

  @OptionGroup var stack: StackFiles
  @OptionGroup var compose: ComposeOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let json = SafeText.escaped(try compose.reader.mergedJSON(stack.name, from: try stack.sources(compose.reader)))
    if !format.quiet { Terminal.write(format.output == .json ? PrettyJSON.format(json) + "\n" : try Output.yaml(json)) }
  }
}
