import ArgumentParser
import ClientCommands
import CommandKit
import Glibc
import NodeCommands

/// What the executable does: parse, run, and turn what went wrong into one line and an exit status.
package enum WarrenMain {
  package static func run(_ commandLine: [String]) async -> Never {
    let arguments = DockerCommandLine.arguments(of: commandLine)
    // It ends with `_exit`: `exit` has libraries wait for their threads (swift-subprocess does), which may last. Nothing is left to be flushed.
    // A reader that went away ends no work: see `Terminal.write`.
    signal(SIGPIPE, SIG_IGN)
    do {
      var command = try await parse(arguments)
      if var command = command as? any AsyncParsableCommand {
        try await command.run()
      } else {
        try command.run()
      }
      _exit(Terminal.exitCode(after: 0))
    } catch {
      let outcome = ExitCodes.outcome(of: error, root: WarrenCommand.self)
      let priority = outcome.code != 0 ? JournalPrefix.error : ""
      if let message = outcome.message { Terminal.line(priority + message, to: outcome.code == 0 ? .output : .error) }
      let code = error is ExitCode ? outcome.code : DockerCommandLine.exitCode(for: outcome.code, of: arguments)
      _exit(Terminal.exitCode(after: code))
    }
  }

  static func parse(_ typed: [String]) async throws -> any ParsableCommand {
    let arguments = try DockerCommandLine.normalized(typed)
    if let error = UnknownVerb.error(in: arguments, root: WarrenCommand.self) { throw error }
    return try await WarrenCommand.asyncParseAsRoot(arguments)
  }
}
