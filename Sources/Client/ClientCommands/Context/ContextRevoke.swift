import ArgumentParser
import ClientKit
import ClusterModel
import ClusterSecurity
import CommandKit
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct ContextRevoke: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "revoke", abstract: "Make a context's certificate invalid, wherever its file is.",
    discussion: example(
      "warren context revoke laptop", "warren context revoke --serial 949e3d64e868b4c71d5a0f2b93c6e7a8d4f01b25",
      note:
        "Connections that were made with it are cut. The serial number was printed by export; 'warren context list' shows it too."
    ), shouldDisplay: false)

  @Argument(help: "A context of this user, or else one that the cluster has issued.") var name: String?
  @Option(help: ArgumentHelp("Serial number of the certificate, for a context that is not here.", valueName: "hex"))
  var serial: String?
  @OptionGroup var options: GlobalOptions

  func validate() throws {
    guard (name == nil) != (serial == nil) else {
      throw ValidationError("name either a context or, with --serial, a certificate")
    }
  }

  func run() async throws {
    if let name, (try? ContextDirectory())?.names.contains(name) != true {
      return Terminal.write(
        AccessRevoke.text(try await AccessRevoke.revoke(name, withIssued: false, options.settings), name))
    }
    var context: AdminContext?
    if let name { context = try await ContextDirectory().context(name) }
    var request = Warren_V1_RevokeCertificateRequest()
    if let context {
      request.serial = context.serial
      request.subject = context.revocation.subject
      request.expiresAt = context.expiresAt.wire
    } else {
      request.serial = serial?.lowercased() ?? ""
    }
    do {
      try await options.withClient { [context, request] client in
        if let context { try await check(context, client) }
        _ = try await client.call { try await $0.revokeCertificate(request, options: options.callOptions) }
      }
    } catch let error as WarrenError where error.reason == .certificateRevoked {
      guard case .managers(_, let own) = try await options.settings.target(),
        own.certificate.serialText == request.serial
      else {
        throw error
      }
      // The client revoked its own certificate, which cut the connection and made the retry fail. That is a success.
    }
    Terminal.line("✓ Certificate revoked: \(request.serial)")
  }

  /// Throws if the context belongs to a different cluster than the connected one. Revoking it here would appear to
  /// succeed, but the certificate would stay valid in its own cluster.
  private func check(_ context: AdminContext, _ client: WarrenClient) async throws {
    let asked = try await client.call { try await $0.getClusterInfo(.init(), options: options.callOptions) }.clusterID
    if asked == context.cluster.rawValue { return }
    throw WarrenError(
      .failedPrecondition,
      "context \(context.name) is of cluster \(context.cluster), not of \(asked), which is in use; ask its own: "
        + "warren context revoke \(context.name) --context \(context.name)")
  }
}
