import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit

struct ServiceRun: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "run", abstract: "Run a command once in a new container of a service, or start a scheduled job now.",
    discussion: example(
      "warren service run web -- ./manage.py migrate", "warren service run db -- psql -h db < dump.sql",
      "warren service run --detach backup",
      note: """
        The container has the service's image, environment, secrets, networks and volumes, and gets none of its \
        traffic. Input and signals are passed on, and the exit code is the command's. On a terminal it gets one. \
        Unless it is detached, it is stopped when this command goes away.
        """))

  @Flag(name: .shortAndLong, help: "Print the task's id once it has started, and return.") var detach = false
  @Flag(name: .customLong("rm"), help: "Keep neither the task nor its log afterwards.") var removes = false
  @Flag(name: [.customShort("T"), .customLong("no-tty")], help: "Give the command no terminal.") var noTTY = false
  @Option(help: ArgumentHelp("Run this instead of the entrypoint; empty for none.", valueName: "command"))
  var entrypoint: String?
  @Option(name: .shortAndLong, help: ArgumentHelp("Set a variable, or pass one on.", valueName: "key[=value]"))
  var env: [String] = []
  @Option(name: .shortAndLong, help: ArgumentHelp("Run as this user.", valueName: "user[:group]")) var user = ""
  @Option(name: .shortAndLong, help: ArgumentHelp("Directory to run in.", valueName: "path")) var workdir = ""
  @Option(name: .shortAndLong, help: ArgumentHelp("Label the container.", valueName: "key=value"))
  var label: [String] = []
  @Option(name: .shortAndLong, help: ArgumentHelp("Also mount a volume or a path.", valueName: "source:target[:ro]"))
  var volume: [String] = []
  @Option(name: .shortAndLong, help: ArgumentHelp("Publish a port on its node.", valueName: "host:container"))
  var publish: [String] = []
  @Flag(help: "Publish the ports of the service, which has to be stopped.") var servicePorts = false
  @OptionGroup var options: GlobalOptions
  @Argument(help: "Name or id of the service.", completion: .serviceNames) var name: String
  @Argument(parsing: .captureForPassthrough, help: "Replaces the service's command.") var command: [String] = []

  func validate() throws {
    guard let first = command.first, first.hasPrefix("-"), first != "--" else { return }
    throw ValidationError("\(first) follows the service's name; put options before the name, or -- before the command")
  }

  func run() async throws {
    var run = OneOffRun(service: name, options: options.settings)
    run.command = Array(command.trimmingPrefix(["--"]))
    run.entrypoint = entrypoint
    run.env = env
    run.labels = label
    run.volumes = volume
    run.publish = publish
    run.user = user
    run.workdir = workdir
    run.servicePorts = servicePorts
    run.detach = detach
    run.removes = removes
    run.tty = !noTTY && !detach && Terminal.isInteractive
    throw ExitCode(try await options.withClient(run.run))
  }
}
