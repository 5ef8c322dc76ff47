import ArgumentParser
import ClientKit
import CommandKit
import Manifests

/// What `exec` and `run` share.
struct ProcessOptions: ParsableArguments {
  @Option(name: .shortAndLong, help: ArgumentHelp("Set a variable, or pass on this shell's.", valueName: "key[=value]"))
  var env: [String] = []
  @Option(name: .shortAndLong, help: "Run as this user.") var user = ""
  @Option(name: .shortAndLong, help: "Directory to run in.") var workdir = ""
  @Flag(name: [.customShort("T"), .long, .customLong("no-TTY")], help: "Give the command no terminal.")
  var noTty = false
  @Flag(help: "Do not pass standard input on (also --interactive=false).") var noInteractive = false
  // The defaults, which people type out of habit.
  @Flag(name: .shortAndLong, help: .hidden) var interactive = false
  @Flag(name: .shortAndLong, help: .hidden) var tty = false

  /// Only between two terminals: it would change the bytes of a dump that is redirected.
  var usesTerminal: Bool { !noTty && Terminal.isInteractive }

  func validate() throws {
    // Not in a transform: ArgumentParser would print the value.
    do { _ = try ShellVariables.assignments(env).map(KeyValue.parseEnvironment) } catch {
      throw ValidationError("\(error)")
    }
  }
}
