import ArgumentParser
import CommandKit

struct CertificateCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "certificate", abstract: "Manage the HTTPS certificates of the ingress.",
    discussion: example(
      "warren certificate list", "warren certificate add '*.example.com' --dns cloudflare --secret dns",
      note: "A name that a service publishes gets its certificate without these commands."),
    subcommands: [
      CertificateAdd.self, CertificateImport.self, CertificateList.self, CertificateRenew.self, CertificateDelete.self,
      CertificateCA.self,
    ])
}
