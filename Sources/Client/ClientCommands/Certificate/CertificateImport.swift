import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Foundation
import Manifests
import WarrenAPI
import WarrenProto

struct CertificateImport: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "import", abstract: "Serve a certificate of your own for the names in it.",
    discussion: example(
      "warren certificate import --cert fullchain.pem --key privkey.pem",
      note: "It replaces a certificate with the same first name. Warren does not renew it, but warns before it ends."))

  @Option(
    help: ArgumentHelp("The certificate and its chain as PEM, or - for standard input.", valueName: "file"),
    completion: .file())
  var cert: String
  @Option(
    help: ArgumentHelp("Its private key as PEM, or - (default: the file of --cert).", valueName: "file"),
    completion: .file())
  var key: String?
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let chain = try read(cert, option: "--cert")
    let request = try Warren_V1_ImportCertificateRequest.with {
      $0.requestID = newRequestID()
      $0.chain = chain
      $0.key = chain
      if let key, key != cert { $0.key = try read(key, option: "--key") }
    }
    let answer = try await options.call { try await $0.importCertificate(request, options: $1) }
    for warning in answer.warnings { Terminal.note("warning: \(warning)") }
    try format.print(answer.certificate, id: answer.certificate.id, text: answer.certificate.confirmation("imported"))
  }

  /// Reads a file. The read limit exceeds the manager's, so the manager rejects an oversized file even if it was cut.
  private func read(_ path: String, option: String) throws -> Data {
    do { return Data(try InputFile.read(path == "-" ? nil : path, upTo: 128 << 10)) } catch {
      // Keep the path out of the error, because the user may have passed the private key's text instead of a path.
      throw WarrenError.invalid(
        "the file of \(option) cannot be read", error.reason,
        "name a file, or - for standard input")
    }
  }
}
