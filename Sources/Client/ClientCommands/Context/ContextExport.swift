import ArgumentParser
import ClientKit
import ClusterModel
import ClusterSecurity
import CommandKit
import Crypto
import FoundationEssentials
import Manifests
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct ContextExport: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "export", abstract: "Export credentials for managing the cluster from another machine.",
    discussion: example(
      "warren context export laptop.json", "warren context export ci.json --role deployer --stack shop",
      note: "The file holds a key, valid until it expires or is revoked. It has mode 0600."))

  enum Role: String, Choice {
    case admin, viewer, deployer

    var wire: Warren_V1_ContextRole {
      switch self {
      case .admin: .admin
      case .viewer: .viewer
      case .deployer: .deployer
      }
    }
  }

  @Argument(help: "The file to write, which must not be there yet.", completion: .file()) var file: String
  @Option(help: ArgumentHelp("Its name in the audit log (default: the file's name).", valueName: "name"))
  var name: String?
  @Option(help: "A viewer reads state and logs. A deployer also changes what runs in its stacks.")
  var role = Role.admin
  @Option(help: ArgumentHelp("A stack of the deployer (repeatable).", valueName: "name")) var stack: [String] = []
  @Option(durationHelp: "How long it can be used (default: 90d).")
  var validity: Duration?
  @Option(
    help: ArgumentHelp(
      "Address of a manager to write into it, several times (default: those of all managers).", valueName: "host:port"))
  var address: [String] = []
  @OptionGroup var options: GlobalOptions

  func validate() throws {
    if (role == .deployer) == stack.isEmpty { throw ValidationError("--role deployer and --stack need each other") }
  }

  func run() async throws {
    let name = name ?? Self.name(of: file)
    for address in address { _ = try HostPort(manager: address) }
    let target = try NewFile(PathText.parse(file))
    defer { target.discard() }
    let context = try await issued(to: name)
    try target.write(try context.file())
    try target.finish()
    Terminal.write(Self.text(context, file, holder: holder))
  }

  private func issued(to name: String) async throws -> AdminContext {
    let key = P256.Signing.PrivateKey()
    let signing = try CertificateRequest.make(for: NodeID(name), key: key)
    let request = Warren_V1_IssueContextRequest.with {
      $0.certificateRequest = Data(signing)
      if let validity { $0.validity = validity.wire }
      $0.role = role.wire
      $0.stacks = stack
    }
    let answer = try await options.call { try await $0.issueContext(request, options: $1) }
    Terminal.warnings(answer.warnings)
    return try AdminContext(
      addresses: address.isEmpty ? answer.addresses : address, credentials: try NodeCredentials(answer.issued, key: key)
    )
  }

  /// Derives a context's name from its file: `laptop` for `/root/laptop.json`.
  static func name(of file: String) -> String {
    let last = file.split(separator: "/").last.map(String.init) ?? file
    return last.split(separator: ".").first.map(String.init) ?? last
  }

  private var holder: String {
    switch role {
    case .admin: "is an administrator of the cluster"
    case .viewer: "can read the state and the logs of the whole cluster"
    case .deployer: "can change what runs in \(stack.joined(separator: ", ")), and read its data"
    }
  }

  static func text(_ context: AdminContext, _ file: String, holder: String) -> String {
    """
    ✓ Context exported: \(file)
      Name: \(context.name)
      Cluster: \(context.cluster)
      Managers: \(context.addresses.joined(separator: ", "))
      Certificate: \(context.serial)
      Expires: \(context.expiresAt.wire.rfc3339)

    Anyone with this file \(holder). On the other machine:
        warren context import NAME \(file)
    To make it invalid before it expires:
        warren access revoke \(context.serial)

    """
  }
}
