import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct DashboardEnable: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "enable", abstract: "Serve the dashboard over HTTPS from every manager, with a login.",
    discussion: example(
      "warren dashboard enable", "warren dashboard enable --host warren.example.com",
      "warren dashboard enable --listen 127.0.0.1:24780 --url https://warren.example.com",
      note: "The first time it prints a link that logs in an administrator. Run it again to change an option; "
        + "the others are kept, and an empty value removes one."))

  @Option(help: ArgumentHelp("The name in its certificate and its links.", valueName: "name")) var host: String?
  @Option(help: ArgumentHelp("Where each manager listens (default: 24780).", valueName: "[ip:]port"))
  var listen: String?
  @Option(help: "Where browsers reach it, if a proxy or a tunnel stands in front.") var url: String?
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @ParentCommand var parent: DashboardCommand

  /// Rejects options that belong to the parent command, `warren dashboard`. ArgumentParser would accept them here.
  func validate() throws {
    if parent.port != nil { throw ValidationError("--port is not an option of 'enable'; use --listen") }
    if parent.readOnly {
      throw ValidationError("--read-only is not an option of 'enable'; invite people with --role viewer")
    }
  }

  func run() async throws {
    let request = Warren_V1_EnableDashboardRequest.with {
      if let host { $0.host = host }
      if let listen { $0.listen = listen }
      if let url { $0.proxyURL = url }
    }
    let first = Warren_V1_InviteRequest.with {
      $0.name = "admin"
      $0.role = .admin
    }
    let answer = try await options.withClient { client in
      var answer = try await client.call { try await $0.enableDashboard(request, options: options.callOptions) }
      if !answer.wasEnabled { answer.invitation = try await client.invite(first, options.callOptions) }
      return answer
    }
    Terminal.warnings(answer.warnings)
    try format.print(answer, id: answer.hasInvitation ? answer.invitation.link : answer.url, text: Self.text(answer))
    if answer.hasInvitation, format.isText { await QRCode.show(answer.invitation.link) }
  }

  private static func text(_ answer: Warren_V1_EnableDashboardResponse) -> String {
    var lines = ["✓ Dashboard enabled: \(answer.url)"]
    if !answer.fingerprint.isEmpty {
      lines.append("  Its certificate is the cluster's own, so a browser may warn. Compare the SHA-256 fingerprint:")
      lines.append("  \(answer.fingerprint)")
    }
    lines += ["", "To invite someone: warren access invite NAME --role viewer"]
    if answer.hasInvitation {
      lines += ["", "To log in as admin, open this link within ten minutes. It works once:", answer.invitation.link]
    }
    return lines.joined(separator: "\n") + "\n"
  }
}
