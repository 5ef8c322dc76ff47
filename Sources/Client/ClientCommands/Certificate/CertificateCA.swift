import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct CertificateCA: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ca", abstract: "Print the root certificate of private names, for devices to trust.",
    discussion: example(
      "warren certificate ca >warren.crt",
      note: "It can vouch only for names such as nas.lan. A new name without a domain, such as nas, changes it."))

  @OptionGroup var options: GlobalOptions

  func run() async throws {
    let answer = try await options.call { try await $0.listCertificates(.init(), options: $1) }
    guard !answer.privateAuthority.isEmpty else {
      throw WarrenError(
        .notFound,
        "the cluster has no authority for private names yet; it is made within seconds once the ingress is on and a "
          + "service has a name such as nas.lan; see: warren ingress list")
    }
    Terminal.write(SafeText.lines(answer.privateAuthority))
  }
}
