import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Foundation
import Manifests
import WarrenAPI
import WarrenProto

struct IngressEnable: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "enable", abstract: "Run the proxy on ports 80 and 443 of every node, or change its settings.",
    discussion: example(
      "warren ingress enable --email you@example.com", "warren ingress enable --constraint node.labels.edge==yes",
      "warren ingress enable --address 192.168.1.50",
      note: "Options that are left out keep their values. Enabling accepts the ACME server's terms of service."))

  @Option(help: ArgumentHelp("Contact of the ACME account. Required the first time.", valueName: "address"))
  var email: String?
  @Option(help: ArgumentHelp("The ACME directory (default: Let's Encrypt).", valueName: "url"))
  var acmeServer: String?
  @Option(
    help: ArgumentHelp("Root certificate of a private ACME server, as PEM; '' removes it.", valueName: "file"),
    completion: .file())
  var acmeCa: String?
  @Option(help: ArgumentHelp("Run only where this holds (repeatable). Replaces earlier ones.", valueName: "expression"))
  var constraint: [String] = []
  @Flag(help: "Run on every node again.") var noConstraints = false
  @Option(help: ArgumentHelp("An image of Traefik 3.7 or later (default: \(IngressProxy.defaultImage))."))
  var image: String?
  @Option(help: ArgumentHelp("A free address of the LAN, held by one node whose proxy is ready.", valueName: "ipv4"))
  var address: String?
  @Flag(help: "Remove the floating address.") var noAddress = false
  @Option(
    help: ArgumentHelp(
      "A CDN, tunnel or proxy that may set a client's address and scheme (repeatable). Replaces earlier ones.",
      valueName: "cidr"))
  var trustedProxy: [String] = []
  @Flag(help: "Trust no proxy.") var noTrustedProxies = false
  @Option(
    help: ArgumentHelp(
      "A further network that gets names such as nas.lan (repeatable). Replaces earlier ones.", valueName: "cidr"))
  var privateClient: [String] = []
  @Flag(help: "Serve those names only to the usual private networks.") var noPrivateClients = false
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    if noConstraints, !constraint.isEmpty { throw ValidationError("give --constraint or --no-constraints, not both") }
    if noAddress, address != nil { throw ValidationError("give --address or --no-address, not both") }
    if noTrustedProxies, !trustedProxy.isEmpty {
      throw ValidationError("give --trusted-proxy or --no-trusted-proxies, not both")
    }
    if noPrivateClients, !privateClient.isEmpty {
      throw ValidationError("give --private-client or --no-private-clients, not both")
    }
  }

  func run() async throws {
    let request = try request()
    try await options.withClient { client in
      let before = try await client.ingress(options.callOptions)
      let response = try await client.call { try await $0.enableIngress(request, options: options.callOptions) }
      for finding in try [Finding](wire: response.findings) { finding.printNote() }
      for warning in response.addressWarnings { Terminal.note("warning: \(warning)") }
      var report = DeployReport(client: client, options: options.settings, waits: !waiting.detach, isText: false)
      if before.proxy.spec != response.proxy.spec {
        report.wayBack = before.hasProxy ? "warren stack rollback \(IngressProxy.stack)" : "warren ingress disable"
      }
      let result = try ApplyResult(old: before.hasProxy ? before.proxy : nil, new: response.proxy)
      try await report.finish([result], findings: [], operation: "")
      var holder: String?
      if let address, !waiting.detach {
        holder = try await AddressWait(client: client, options: options.settings).run(for: address)
      }
      if !waiting.detach { Terminal.warnings(try await client.ingress(options.callOptions).problems) }
      try format.print(response, id: response.proxy.id, text: text(response.settings, holder: holder))
    }
  }

  private func request() throws -> Warren_V1_EnableIngressRequest {
    var request = Warren_V1_EnableIngressRequest()
    if let email { request.email = email }
    if let acmeServer { request.acmeServer = acmeServer }
    if let acmeCa { request.acmeCa = acmeCa.isEmpty ? "" : try Self.readCA(acmeCa) }
    if let image { request.image = image }
    if let address { request.address = try FloatingAddress.parse(address).description }
    if noAddress { request.address = "" }
    request.constraints = constraint
    request.clearConstraints_p = noConstraints
    request.trustedProxies = trustedProxy
    request.clearTrustedProxies_p = noTrustedProxies
    request.privateClients = privateClient
    request.clearPrivateClients_p = noPrivateClients
    return request
  }

  private static func readCA(_ path: String) throws(WarrenError) -> String {
    let what = "--acme-ca \(path.quoted) cannot be used"
    let bytes: [UInt8]
    // This read limit exceeds the manager's limit, so the manager rejects an oversized file even if it was cut here.
    do { bytes = try InputFile.read(path, upTo: 1 << 20) } catch {
      throw .invalid(what, error.reason, "name a PEM file")
    }
    if bytes.isEmpty { throw .invalid(what, "the file is empty", "name a PEM file") }
    return String(decoding: bytes, as: UTF8.self)
  }

  private func text(_ settings: Warren_V1_IngressSettings, holder: String?) -> String {
    var lines = [
      waiting.detach ? "Deploy of the ingress has begun" : "✓ Ingress enabled",
      "  Email: \(settings.email)",
      "  ACME server: \(settings.acmeServer)",
      "  Image: \(settings.image)",
      "  Nodes: \(settings.constraints.isEmpty ? "all" : settings.constraints.joined(separator: ", "))",
    ]
    if !settings.trustedProxies.isEmpty {
      lines.append("  Trusted proxies: \(settings.trustedProxies.joined(separator: ", "))")
    }
    if !settings.privateClients.isEmpty {
      lines.append("  Private clients: \(settings.privateClients.joined(separator: ", "))")
    }
    if settings.hasAddress { lines.append("  Address: \(settings.address.ip)" + (holder.map { " on \($0)" } ?? "")) }
    return SafeText.lines(lines.joined(separator: "\n") + "\n")
  }
}
