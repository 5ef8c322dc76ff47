import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct CertificateAdd: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "add", abstract: "Order a certificate, such as a wildcard, and keep it renewed.",
    discussion: example(
      "warren certificate add '*.example.com' example.com --dns cloudflare --secret dns",
      note: "It replaces a certificate with the same first name. Without --dns, the names are validated on port 80."))

  @Argument(help: "Its host names. The first identifies it.") var names: [String]
  @Option(help: ArgumentHelp("Validate through this DNS provider; see 'lego dnshelp'.", valueName: "provider"))
  var dns: String?
  @Option(help: ArgumentHelp("The secret with the provider's variables, as NAME=VALUE lines.", valueName: "name"))
  var secret: String?
  @Option(help: ArgumentHelp("Look the zone up here, not at the leader's DNS servers.", valueName: "host[:port]"))
  var dnsResolver: [String] = []
  @Flag(help: "Do not wait until the zone's name servers have the record.") var skipPropagationCheck = false
  @OptionGroup var wait: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    if dns == nil, secret != nil || !dnsResolver.isEmpty || skipPropagationCheck {
      throw ValidationError("--secret, --dns-resolver and --skip-propagation-check need --dns PROVIDER")
    }
  }

  func run() async throws {
    let request = Warren_V1_AddCertificateRequest.with {
      $0.requestID = newRequestID()
      $0.names = names
      guard let dns else { return }
      $0.dns.provider = dns
      $0.dns.secret = secret ?? ""
      $0.dns.resolvers = dnsResolver
      $0.dns.skipPropagationCheck = skipPropagationCheck
    }
    let certificate = try await options.withClient { client in
      let added = try await client.call {
        try await $0.addCertificate(request, options: options.callOptions)
      }.certificate
      return wait.detach ? added : try await OrderWait(client: client, options: options.settings).result(of: added)
    }
    try format.print(certificate, id: certificate.id, text: certificate.confirmation("added"))
  }
}
