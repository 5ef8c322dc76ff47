import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct AccessInvite: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "invite", abstract: "Print a link that logs one browser in to the dashboard.",
    discussion: example(
      "warren access invite alice --role admin", "warren access invite bob --role deployer --stack shop",
      note: "The link works once, for ten minutes. 'warren access revoke' ends the login early."))

  @Argument(help: "The user's name in the audit log.") var name: String
  @Option(help: "A viewer reads state and logs. A deployer also controls its stacks, and an admin all.")
  var role: ContextExport.Role
  @Option(help: ArgumentHelp("A stack of the deployer (repeatable).", valueName: "name")) var stack: [String] = []
  @Option(durationHelp: "How long the login lasts (default: 365d).") var validity: Duration?
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    if (role == .deployer) == stack.isEmpty { throw ValidationError("--role deployer and --stack need each other") }
  }

  func run() async throws {
    let request = Warren_V1_InviteRequest.with {
      $0.name = name
      $0.role = role.wire
      $0.stacks = stack
      if let validity { $0.validity = validity.wire }
    }
    let answer = try await options.withClient { try await $0.invite(request, options.callOptions) }
    let text = "✓ Invited: \(name) (\(role.rawValue))\n  This link works once, for ten minutes:\n\(answer.link)\n"
    try format.print(answer, id: answer.link, text: text)
    if format.isText { await QRCode.show(answer.link) }
  }
}
