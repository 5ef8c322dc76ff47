import ArgumentParser
import ClusterModel
import CommandKit
import NodeDaemon
import ProgramSupport

struct WorkerStart: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "start", abstract: "Join a cluster as a worker.",
    discussion: example(
      "warren worker start --manager manager-1:8080,manager-2:8080 --token-file token --detach",
      "warren worker start --manager manager-1:8080 --token-file - --node-id edge-7 --label zone=a --memory 4",
      note:
        "Get the token on a manager: warren cluster join-token worker. Without --detach it runs in the foreground, until SIGTERM or Ctrl-C; "
        + "containers keep running. An existing node is resumed without a token, and starts its tasks even if no manager can be reached."
    ))

  @Option(
    help: ArgumentHelp(
      "API addresses of managers, separated by commas. It learns the others from them.", valueName: "host:port"))
  var manager: String?
  @Option(help: ArgumentHelp("Host that other nodes dial if this one is promoted.", valueName: "host"))
  var advertiseAddr: String?
  @OptionGroup var token: TokenOptions
  @OptionGroup var options: NodeOptions

  func run() async throws {
    let managers = try (manager ?? "").split(separator: ",").map {
      try HostPort(parsing: String($0), option: "--manager").description
    }
    var invocation = options.invocation
    invocation.addresses.advertiseAddress = advertiseAddr
    try await Daemon.run(
      .startWorker(managers: managers, token: { try token.secret() }), invocation, logger: options.logger())
  }
}
