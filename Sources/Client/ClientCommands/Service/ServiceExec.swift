import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Manifests

struct ServiceExec: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "exec", abstract: "Run a command in a running container of a service.",
    discussion: example(
      "warren service exec web -- ls -l /", "warren service exec -it web -- sh",
      "echo data | warren service exec -i web -- cat",
      note: """
        Ends with the exit code of the command: 127 when the container has no such program, 126 when it cannot be run. When there is no command to \
        speak for, a line 'error: …' says why, and the exit code is Warren's own: 1 nothing runs that it could be run in, 2 a wrong option, \
        3 no such service or task, 5 no manager. On a terminal, -i and -t are on by themselves.
        """))

  @Flag(name: .shortAndLong, help: "Pass standard input on.") var interactive = false
  @Flag(name: .shortAndLong, help: "Give the command a terminal.") var tty = false
  @Flag(help: "Neither pass standard input on nor give a terminal.") var plain = false
  @Option(help: "Run in this task (id or its first characters) instead of any of the service.", completion: .taskNames)
  var task: String?
  @Option(name: .shortAndLong, help: ArgumentHelp("Set an environment variable.", valueName: "key=value")) var env:
    [String] = []
  @Option(help: ArgumentHelp("Run as this user.", valueName: "user[:group]")) var user = ""
  @Option(help: ArgumentHelp("Directory to run in.", valueName: "path")) var workdir = ""
  @OptionGroup var options: GlobalOptions
  @Argument(help: "Name or id of the service.", completion: .serviceNames) var name: String
  @Argument(parsing: .captureForPassthrough, help: "The command and its arguments.") var command: [String] = []

  var arguments: [String] { Array(command.trimmingPrefix(["--"])) }

  func validate() throws {
    // Validate `--env` here, not in a `transform`: ArgumentParser would print the invalid value, which may be a secret.
    do { for variable in env { _ = try KeyValue.parseEnvironment(variable) } } catch {
      throw ValidationError("\(error)")
    }
    if name.isEmpty { throw ValidationError("no service is named; for example: warren service exec web -- sh") }
    if let first = command.first, first.hasPrefix("-"), first != "--" {
      throw ValidationError(
        "\(first) follows the service's name, where the command begins; put options before the name, or -- before the command"
      )
    }
    if arguments.isEmpty {
      throw ValidationError("no command is given; name one after --, for example: warren service exec \(name) -- sh")
    }
    if plain, interactive || tty { throw ValidationError("--plain contradicts --interactive and --tty; leave one out") }
  }

  func run() async throws {
    let automatic = !plain && !interactive && !tty && Terminal.isInteractive
    if tty, !Terminal.Stream.input.isTerminal {
      throw WarrenError(.invalidArgument, "standard input is not a terminal; omit -t")
    }
    var session = ExecSession(service: name, command: arguments)
    session.choice = task.map(TaskChoice.task) ?? .any
    session.env = env
    session.user = user
    session.workdir = workdir
    session.tty = tty || automatic
    session.passesInput = interactive || automatic
    if !session.passesInput, !plain, StandardInput.isRedirected() {
      Terminal.note("warning: standard input is not passed to the command; add -i to pass it, or --plain to ignore it")
    }
    throw ExitCode(try await options.withClient { try await session.run(client: $0, options: options.settings) })
  }
}
