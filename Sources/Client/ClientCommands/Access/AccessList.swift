import ArgumentParser
import ClientKit
import CommandKit
import WarrenAPI
import WarrenProto

struct AccessList: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list", abstract: "List the contexts that the cluster has issued.",
    discussion: example("warren access list", note: "The last use is exact to an hour."), aliases: ["ls"])

  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  private struct Row: ListDisplayable {
    static let header = ["NAME", "ROLE", "STACKS", "ISSUER", "STATUS", "EXPIRES", "LAST USED", "CERTIFICATE"]
    static let emptyText = "No contexts found"
    let context: Warren_V1_IssuedContext

    var identifier: String { context.serial }

    var cells: [String] {
      let hasExpired = context.expiresAt.seconds <= TimeText.now().seconds
      let role = "\(context.role)\(context.browser ? "/browser" : "")"
      return [
        context.name, role, context.stacks.joined(separator: ",").orDash, context.issuer.orDash,
        context.hasRevokedAt ? "revoked" : hasExpired ? "expired" : "valid", TimeText.wholeSeconds(context.expiresAt),
        TimeText.age(of: context.lastUsedAt), context.serial,
      ]
    }
  }

  func run() async throws {
    try await options.withClient { client in
      try await watching.poll { try await format.render(client.allContexts(options.callOptions), as: Row.init) }
    }
  }
}
