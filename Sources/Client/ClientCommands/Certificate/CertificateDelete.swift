import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct CertificateDelete: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "delete", abstract: "Delete a certificate and its key.",
    discussion: example(
      "warren certificate delete '*.example.com'",
      note: "It is not revoked. A name that is still published gets a new certificate."), aliases: ["rm"])

  @Argument(help: "First name or id.", completion: .certificateNames) var name: String
  @Flag(help: "Delete it even if a published name has no other certificate.") var force = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let request = Warren_V1_DeleteCertificateRequest.with {
      $0.requestID = newRequestID()
      $0.name = name
      $0.force = force
    }
    let answer = try await options.call { try await $0.deleteCertificate(request, options: $1) }
    try format.print(answer, id: answer.id, text: "✓ Certificate deleted: \(name)\n")
  }
}
