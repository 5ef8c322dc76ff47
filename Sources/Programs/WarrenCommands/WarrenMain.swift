import ArgumentParser
import ClientCommands
import ClientKit
import CommandKit
import DockerCommands
import Glibc
import NodeCommands
import ProgramSupport

/// The entry point: parses and runs a command, and turns an error into one line and an exit status.
package enum WarrenMain {
  package static func run(_ commandLine: [String]) async -> Never {
    // Use `_exit`, because `exit` lets libraries such as swift-subprocess wait for their threads. No output is
    // buffered, so none is lost. Ignore SIGPIPE so that a closed pipe does not abort the command; see `Terminal.write`.
    signal(SIGPIPE, SIG_IGN)
    let asksForHelp = commandLine.dropFirst().contains { ["help", "-h", "--help"].contains($0) }
    _exit(await ParseScope.$showsTitles.withValue(asksForHelp) { await execute(commandLine) })
  }

  /// - Returns: the exit status.
  private static func execute(_ commandLine: [String]) async -> Int32 {
    var arguments = Array(commandLine.dropFirst())
    do {
      let environment = Environment.process
      let link = try DockerLink(
        commandLine, dockerHost: environment["DOCKER_HOST"], dockerContext: environment["DOCKER_CONTEXT"])
      arguments = link.arguments
      if arguments == ["--version"] {
        Terminal.line(WarrenCommand.version)
        return Terminal.exitCode(after: 0)
      }
      let leading = try LeadingOptions(arguments, root: WarrenCommand.self)
      arguments = leading.arguments
      var command = try await parse(arguments)
      if var command = command as? any AsyncParsableCommand {
        try await ClusterTarget.$dockerHost.withValue(leading.contextForDocker == nil ? link.host : nil) {
          try await ClusterTarget.$dockerContext.withValue(leading.contextForDocker) { try await command.run() }
        }
      } else {
        try command.run()
      }
      return Terminal.exitCode(after: 0)
    } catch {
      let outcome = ExitCodes.outcome(of: error, root: WarrenCommand.self)
      let priority = outcome.code != 0 ? JournalPrefix.error : ""
      if let message = outcome.message { Terminal.line(priority + message, to: outcome.code == 0 ? .output : .error) }
      let code = error is ExitCode ? outcome.code : DockerCommandLine.exitCode(for: outcome.code, of: arguments)
      return Terminal.exitCode(after: code)
    }
  }

  static func parse(_ typed: [String]) async throws -> any ParsableCommand {
    let arguments = try DockerCommandLine.normalized(typed, root: WarrenCommand.self)
    if let command = await parseNamedCommand(arguments) { return command }
    if let error = UnknownVerb.error(in: arguments, root: WarrenCommand.self) { throw error }
    return try await WarrenCommand.asyncParseAsRoot(arguments)
  }

  /// Parses the arguments without building the whole command tree: only the named command and options are built.
  /// - Returns: nil for a help request or a parse error. Both need the whole tree.
  private static func parseNamedCommand(_ arguments: [String]) async -> (any AsyncParsableCommand)? {
    guard arguments.first?.hasPrefix("-") == false, !ParseScope.showsTitles else { return nil }
    if arguments.contains(where: { $0.hasPrefix("--help") }) { return nil }
    let parsed = try? await ParseScope.$arguments.withValue(arguments) {
      try await WarrenCommand.asyncParseAsRoot(arguments) as? any AsyncParsableCommand
    }
    return parsed.flatMap { type(of: $0).configuration.subcommands.isEmpty ? $0 : nil }
  }
}
