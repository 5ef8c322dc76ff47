import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct CertificateRenew: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "renew", abstract: "Order a certificate now, for example after correcting its DNS record.",
    discussion: example(
      "warren certificate renew app.example.com", note: "It is refused if it would exceed Let's Encrypt's limits."))

  @Argument(help: "First name or id.", completion: .certificateNames) var name: String
  @OptionGroup var wait: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let request = Warren_V1_RenewCertificateRequest.with {
      $0.requestID = newRequestID()
      $0.name = name
    }
    let certificate = try await options.withClient { client in
      let requested = try await client.call {
        try await $0.renewCertificate(request, options: options.callOptions)
      }.certificate
      return wait.detach
        ? requested : try await OrderWait(client: client, options: options.settings).result(of: requested)
    }
    let text = certificate.confirmation(wait.detach ? "requested" : "issued")
    try format.print(certificate, id: certificate.id, text: text)
  }
}
