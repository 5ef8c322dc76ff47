import ArgumentParser
import CommandKit

struct ManagerJoin: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "join", abstract: "Join a cluster as a manager.",
    discussion: example(
      "warren manager join --leader 10.0.0.1:8080 --token-file /root/token --detach",
      "warren manager join --leader m1:8080,m2:8080 --token-file - --manager-only",
      note:
        "Get the token on a manager: warren cluster join-token manager. Without --detach it runs in the foreground. It votes once it has caught "
        + "up. An existing node is resumed without a token; give it --leader if all managers have changed their addresses."
    ))

  @Option(
    help: ArgumentHelp(
      "API addresses of managers of the cluster, separated by commas; any of them will do.", valueName: "host:port"))
  var leader: String?
  @OptionGroup var token: TokenOptions
  @OptionGroup var options: DaemonOptions

  func run() async throws {
    let leaders = leader.map { $0.split(separator: ",").map(String.init) } ?? []
    try await options.run(.joinManager(leaders: leaders, token: { try token.secret() }))
  }
}
