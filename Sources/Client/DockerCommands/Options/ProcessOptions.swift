import ArgumentParser
import ClientKit
import CommandKit
import Manifests

/// The options that `exec` and `run` share.
struct ProcessOptions: ParsableArguments {
  @Option(name: .shortAndLong, help: ArgumentHelp("Set a variable, or pass on this shell's.", valueName: "key[=value]"))
  var env: [String] = []
  @Option(name: .shortAndLong, help: "Run as this user.") var user = ""
  @Option(name: .shortAndLong, help: "Directory to run in.") var workdir = ""
  @Flag(name: [.customShort("T"), .long, .customLong("no-TTY")], help: "Give the command no terminal.")
  var noTty = false
  @Flag(help: "Do not pass standard input on (also --interactive=false).") var noInteractive = false
  // `-i` and `-t` are the defaults, and are accepted because people type them out of habit.
  @Flag(name: .shortAndLong, help: .hidden) var interactive = false
  @Flag(name: .shortAndLong, help: .hidden) var tty = false

  /// Whether the command gets a terminal. Input and output must both be terminals, because a terminal would corrupt
  /// redirected data such as a database dump.
  var usesTerminal: Bool { !noTty && Terminal.isInteractive }

  func validate() throws {
    // Validate here, not in a `transform`: ArgumentParser would print the rejected value, which may be a secret.
    do { _ = try ShellVariables.assignments(env).map(KeyValue.parseEnvironment) } catch {
      throw ValidationError("\(error)")
    }
  }
}
