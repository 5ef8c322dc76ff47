import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct AccessList: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list", abstract: "List the contexts that the cluster has issued.",
    discussion: example(
      "warren access list", "warren access list --invitations",
      note: "The last use is exact to an hour. 'warren audit' has the login links that were refused."), aliases: ["ls"])

  @Flag(help: "List the login links that can still be used.") var invitations = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  private struct Row: ListDisplayable {
    static let header = [
      "NAME", "ROLE", "STACKS", "ISSUER", "STATUS", "EXPIRES", "LAST USED", "CERTIFICATE", "BROWSER",
    ]
    static let emptyText = "No contexts found"
    let context: Warren_V1_IssuedContext

    var identifier: String { context.serial }

    var cells: [String] {
      let hasExpired = context.expiresAt.seconds <= TimeText.now().seconds
      let role = "\(context.role)\(context.browser ? "/browser" : "")"
      return [
        context.name, role, context.stacks.joined(separator: ",").orDash, context.issuer.orDash,
        context.hasRevokedAt ? "revoked" : hasExpired ? "expired" : "valid", TimeText.wholeSeconds(context.expiresAt),
        TimeText.age(of: context.lastUsedAt), context.serial, context.client.orDash,
      ]
    }
  }

  private struct InvitationRow: ListDisplayable {
    static let header = ["NAME", "ROLE", "STACKS", "ISSUER", "EXPIRES"]
    static let emptyText = "No open invitations found"
    let invitation: Warren_V1_Invitation

    var identifier: String { invitation.name }

    var cells: [String] {
      [
        invitation.name, "\(invitation.role)", invitation.stacks.joined(separator: ",").orDash,
        invitation.issuer.orDash, TimeText.wholeSeconds(invitation.expiresAt),
      ]
    }
  }

  func run() async throws {
    try await options.withClient { client in
      try await watching.poll {
        guard invitations else { return try await format.render(client.allContexts(options.callOptions), as: Row.init) }
        let open = try await client.call { try await $0.listInvitations(.init(), options: options.callOptions) }
        return try format.render(open.invitations, as: InvitationRow.init)
      }
    }
  }
}
