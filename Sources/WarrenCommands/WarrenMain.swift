import ArgumentParser
import CConformanceIndex
import Glibc
import NIOCore
import Synchronization

/// What the executable does: parse, run, and turn what went wrong into one line and an exit status.
package enum WarrenMain {
  package static func run(_ arguments: [String]) async -> Never {
    // It ends with `_exit`: `exit` has libraries wait for their threads (swift-subprocess does), which takes a tenth of a command's time, and may
    // last. Nothing is left to be flushed.
    // A reader that went away ends no work: see `Terminal.write`.
    signal(SIGPIPE, SIG_IGN)
    if EarlyConnection.asksManager(arguments) {
      NIOSingletons.groupLoopCountSuggestion = 1
      conformance_index_build()
    }
    do {
      let connection = EarlyConnection(arguments)
      var command = try await parse(arguments)
      try await EarlyConnection.$current.withValue(connection) {
        if var command = command as? any AsyncParsableCommand {
          try await command.run()
        } else {
          try command.run()
        }
      }
      _exit(Terminal.exitCode(after: 0))
    } catch {
      let outcome = ExitCodes.outcome(of: error, root: WarrenCommand.self)
      if let message = outcome.message { Terminal.line(message, to: outcome.code == 0 ? .output : .error) }
      _exit(Terminal.exitCode(after: outcome.code))
    }
  }

  /// The command that the arguments name, with its options.
  ///
  /// The first words are followed down the tree and what they lead to reads the rest, as if it were a program of its own: the root makes the set
  /// of a command's options four times on its way there, which is a twelfth of a command's time. The root reads what is not a command that
  /// can be run (help, completions), and says what is wrong.
  static func parse(_ arguments: [String]) async throws -> any ParsableCommand {
    var named: any ParsableCommand.Type = WarrenCommand.self
    var rest = arguments[...]
    while let word = rest.first, let next = named.configuration.subcommands.first(where: { $0.answers(to: word) }) {
      named = next
      rest.removeFirst()
    }
    if named.configuration.subcommands.isEmpty, let command = named as? any AsyncParsableCommand.Type,
      let parsed = await command.parseAlone(Array(rest))
    {
      return parsed
    }
    return try await WarrenCommand.asyncParseAsRoot(arguments)
  }
}

extension AsyncParsableCommand {
  /// Nil when it does not parse, or asks for something else than to run.
  fileprivate static func parseAlone(_ arguments: [String]) async -> Self? {
    await FirstLook.$current.withValue(FirstLook()) { (try? await Alone<Self>.asyncParseAsRoot(arguments) as? Alone<Self>)?.command }
  }
}

/// A command that is parsed as a program of its own, but not as one that could print a script for completions or its help, which the root does:
/// to look whether it is asked for them takes an eighth of the command's time.
private struct Alone<Command: AsyncParsableCommand>: AsyncParsableCommand, CustomReflectable {
  static var configuration: CommandConfiguration {
    var configuration = Command.configuration
    // ArgumentParser looks for that only in commands that no other program leads to.
    configuration._superCommandName = WarrenCommand.configuration.commandName
    configuration.helpNames = []
    return configuration
  }

  var command = Command()

  init() {}
  init(from decoder: any Decoder) throws { command = try Command(from: decoder) }

  mutating func validate() throws { try command.validate() }

  /// The arguments are found by reflection: to read them, and then again, which takes a twentieth of the command's time, to see whether one of
  /// them takes whatever no other does. None of ours is like that.
  var customMirror: Mirror { FirstLook.current.isTaken ? Mirror(self, children: []) : Mirror(reflecting: command) }
}

/// True from the second time on that it is asked.
private final class FirstLook: Sendable {
  @TaskLocal static var current = FirstLook()

  private let looks = Atomic(0)

  var isTaken: Bool { looks.wrappingAdd(1, ordering: .relaxed).oldValue > 0 }
}

extension ParsableCommand {
  fileprivate static func answers(to word: String) -> Bool { _commandName == word || configuration.aliases.contains(word) }
}
