import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit

struct DockerExec: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "exec", abstract: "Run a command in a running container.",
    discussion: example("warren docker exec -it shop-web-1 sh"))

  @Argument(help: "Name or id.") var container: String
  @Argument(help: "The command and its arguments.") var command: [String]
  @Flag(name: .shortAndLong, help: "Return once it has started, and drop its output.") var detach = false
  @Flag(name: .shortAndLong, help: "Pass standard input on.") var interactive = false
  @Flag(name: .shortAndLong, help: "Give the command a terminal.") var tty = false
  @Option(name: .shortAndLong, help: ArgumentHelp("Set a variable, or pass on this shell's.", valueName: "key[=value]"))
  var env: [String] = []
  @Option(name: .shortAndLong, help: "Run as this user.") var user = ""
  @Option(name: .shortAndLong, help: "Directory to run in.") var workdir = ""

  func run() async throws {
    let status = try await ContainerIndex.connected { index in
      let task = try index.find(container).task
      var session = ExecSession(service: task.serviceName, command: command)
      session.taskID = task.id.rawValue
      session.env = ShellVariables.assignments(env)
      session.user = user
      session.workdir = workdir
      session.tty = tty && !detach
      session.passesInput = interactive && !detach
      session.detaches = detach
      return try await session.run(client: index.client, options: index.options)
    }
    throw ExitCode(status)
  }
}
