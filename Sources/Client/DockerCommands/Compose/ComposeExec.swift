import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit

struct ComposeExec: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "exec", abstract: "Run a command in a running container.",
    discussion: example(
      "warren compose exec web sh", "warren compose exec -T db psql -U postgres <dump.sql",
      note: "It passes standard input on, and exits with the command's status."))

  @Argument(help: "The service.") var service: String
  @Argument(help: "The command and its arguments.") var command: [String]
  @Option(help: "Number of the replica (default: the first that runs).") var index: Int?
  @Flag(name: .shortAndLong, help: "Return once it has started, and drop its output.") var detach = false
  @OptionGroup var process: ProcessOptions
  @OptionGroup(title: "Project") var common: ProjectOptions

  func run() async throws {
    let files = try ProjectFiles.ifAny(common, naming: [service])
    let project = try files?.project ?? Project(withoutFiles: common)
    let env = try files.map { ShellVariables.assignments(process.env, from: try $0.variables()) } ?? process.env
    let status = try await project.change { client in
      let task = try await project.runningContainer(of: service, index: index, client).task
      var session = ExecSession(service: task.serviceName, command: Array(command.trimmingPrefix(["--"])))
      session.taskID = task.id.rawValue
      session.env = ShellVariables.assignments(env)
      session.user = process.user
      session.workdir = process.workdir
      session.tty = process.usesTerminal && !detach
      session.passesInput = !process.noInteractive && !detach
      session.detaches = detach
      return try await session.run(client: client, options: project.options)
    }
    throw ExitCode(status)
  }
}
