import ArgumentParser
import ClientKit
import CommandKit
import WarrenAPI
import WarrenProto

struct IngressConfig: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "config", abstract: "Print the proxy's stack as a Compose file.",
    discussion: example(
      "warren ingress config >ingress.yaml", "warren ingress config -o json",
      note: "You can edit the file and deploy it with 'warren stack deploy'. JSON also has the ingress's settings."))

  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let ingress = try await options.withClient { try await $0.ingress(options.callOptions) }
    if !ingress.hasSettings { Terminal.warnings(ingress.problems) }
    try format.print(ingress, id: ingress.proxy.id, text: SafeText.lines(ingress.composeFile))
  }
}
