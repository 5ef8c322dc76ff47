import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct CertificateList: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list", abstract: "List the certificates, their expiry, and why an order fails.",
    discussion: example("warren certificate list"), aliases: ["ls"])

  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  private struct Row: ListDisplayable {
    static let header = ["NAMES", "SOURCE", "STATE", "EXPIRES", "NEXT ORDER", "PROBLEM"]
    static let emptyText = "No certificates found"
    let certificate: Warren_V1_CertificateStatus

    var identifier: String { certificate.id }

    var cells: [String] {
      [
        certificate.names.joined(separator: ","),
        certificate.hasDns ? "dns:\(certificate.dns.provider)" : "\(certificate.source)", certificate.state,
        certificate.hasExpiresAt ? certificate.expiresAt.rfc3339 : "-",
        certificate.hasNextOrderAt ? TimeText.wholeSeconds(certificate.nextOrderAt) : "-",
        certificate.problem.orDash,
      ]
    }
  }

  func run() async throws {
    try await options.withClient { client in
      try await watching.poll {
        try await format.render(client.allCertificates(options.callOptions), as: Row.init)
      }
    }
  }
}
