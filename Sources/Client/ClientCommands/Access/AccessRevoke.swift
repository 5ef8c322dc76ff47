import ArgumentParser
import ClientKit
import ClusterModel
import ClusterSecurity
import CommandKit
import WarrenAPI
import WarrenProto

struct AccessRevoke: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "revoke", abstract: "End a context at once, wherever its file is.",
    discussion: example("warren access revoke alice", "warren access revoke alice --with-issued"))

  @Argument(help: "The name of one or more contexts, or the number of a certificate.") var name: String
  @Flag(help: "Also end the contexts that it has issued, and theirs.") var withIssued = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let answer = try await Self.revoke(name, withIssued: withIssued, options.settings)
    try format.print(answer, id: answer.revoked.map(\.serial).joined(separator: "\n"), text: Self.text(answer, name))
  }

  static func revoke(
    _ name: String, withIssued: Bool, _ options: ClientSettings
  ) async throws -> Warren_V1_RevokeContextResponse {
    let request = Warren_V1_RevokeContextRequest.with {
      $0.name = name
      $0.withIssued = withIssued
    }
    return try await options.withClient { client in
      let known = try await client.allContexts(options.callOptions)
      // Refuse to revoke this command's own login: its connection would be closed before the response arrives.
      if case .managers(_, let own) = try await options.target() {
        let named = known.filter { [$0.name, $0.serial].contains(name) }.map(\.serial)
        let context = known.first { $0.serial == own.certificate.serialText }
        if named.contains(own.certificate.serialText)
          || withIssued && context?.ancestors.contains(where: named.contains) == true
        {
          throw WarrenError(
            .failedPrecondition,
            "that would also end the context that you are using; nothing was changed; run it on a manager, "
              + "or name the certificates of the others")
        }
      }
      return try await client.call { try await $0.revokeContext(request, options: options.callOptions) }
    }
  }

  static func text(_ answer: Warren_V1_RevokeContextResponse, _ name: String) -> String {
    var lines = answer.revoked.map { "✓ Context revoked: \($0.name) (\($0.role), certificate \($0.serial))" }
    if lines.isEmpty { lines = ["✓ Invitation withdrawn: \(name)"] }
    if !answer.remaining.isEmpty {
      lines.append("It has issued these, which are still valid:")
      lines += answer.remaining.map { "  \($0.name) (\($0.role), issued by \($0.issuer))" }
      lines.append("To end them too: warren access revoke \(name) --with-issued")
    }
    if answer.revoked.contains(where: { $0.role == .admin && !$0.browser }) {
      lines.append("An administrator may also have made join tokens or copied keys; see: warren audit --by NAME")
    }
    return SafeText.lines(lines.joined(separator: "\n") + "\n")
  }
}
