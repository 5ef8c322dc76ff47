import ArgumentParser
import CommandKit

struct IngressCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ingress", abstract: "Serve HTTPS on every node, with Traefik.",
    discussion: example(
      "warren ingress enable --email you@example.com",
      "warren service create web --image nginx --https app.example.com"),
    subcommands: [IngressEnable.self, IngressList.self, IngressConfig.self, IngressDisable.self])
}
