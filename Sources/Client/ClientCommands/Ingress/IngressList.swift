import ArgumentParser
import ClientKit
import CommandKit
import WarrenAPI
import WarrenProto

struct IngressList: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list", abstract: "List the host names with their services and certificates, and what is wrong.",
    discussion: example("warren ingress list"), aliases: ["ls"])

  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  private struct Row: ListDisplayable {
    static let header = ["HOST", "SERVICE", "PORT", "EXPIRES", "PROBLEM"]
    static let emptyText = "No host names found"
    let host: Warren_V1_IngressHost

    var identifier: String { host.name }

    var cells: [String] {
      [
        host.name, host.service, host.port == 0 ? "-" : "\(host.port)",
        host.hasCertificateExpiresAt ? host.certificateExpiresAt.rfc3339 : "-",
        host.problem.orDash,
      ]
    }
  }

  private static func addressLine(_ ingress: Warren_V1_GetIngressResponse) -> String {
    guard ingress.settings.hasAddress else { return "" }
    func list(_ nodes: [String]) -> String { nodes.isEmpty ? "no node that is up" : nodes.joined(separator: ", ") }
    return SafeText.lines(
      "\nFloating address \(ingress.settings.address.ip): held by \(list(ingress.addressHolders)); "
        + "can move to \(list(ingress.addressBackups))\n")
  }

  func run() async throws {
    try await options.withClient { client in
      var shown: [String] = []
      try await watching.poll {
        let ingress = try await client.ingress(options.callOptions)
        if exchange(&shown, with: ingress.problems) != ingress.problems { Terminal.warnings(ingress.problems) }
        let hosts = try format.render(ingress.hosts, as: Row.init)
        return format.isText ? hosts + Self.addressLine(ingress) : hosts
      }
    }
  }
}
