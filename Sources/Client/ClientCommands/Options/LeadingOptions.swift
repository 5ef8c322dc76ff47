package import ArgumentParser
import ClusterModel
import CommandKit

/// Moves global options behind the subcommand: `warren --context prod service list` becomes
/// `warren service list --context prod`. The parser then rejects an option that the subcommand does not have.
package struct LeadingOptions {
  /// The command line to parse.
  package let arguments: [String]
  /// The value of `--context` if the command is `warren docker`, whose subcommands do not declare that option.
  package private(set) var contextForDocker: String?

  /// The commands that have subcommands, but also accept options of their own.
  private static let commandsWithVerbs = [["compose"], ["dashboard"]]

  package init(_ typed: [String], root: any ParsableCommand.Type) throws {
    var words = typed[...]
    var command = root
    var path: [String] = []
    var options: [String] = []
    // Stop at `warren compose`, which parses the options in front of its subcommands itself.
    while path != ["compose"], !command.configuration.subcommands.isEmpty, let word = words.first {
      if let option = try Self.takeOption(from: &words, isDocker: path == ["docker"]) {
        options.append(option)
      } else if path != ["docker"], let child = command.subcommand(named: word) {
        command = child
        path.append(words.removeFirst())
      } else {
        break
      }
    }
    if path == ["docker"] {
      contextForDocker = options.last { $0.hasPrefix("--context=") }.map { String($0.trimmingPrefix("--context=")) }
      options.removeAll { $0.hasPrefix("--context=") }
    } else if !Self.commandsWithVerbs.contains(path), !command.configuration.subcommands.isEmpty,
      words.first?.hasPrefix("-") != true
    {
      // No subcommand is named, so drop the options: the parser will print help or report the unknown word.
      options = []
    }
    arguments = path + options + words
  }

  /// Removes a leading global option from `words`, and returns it as `--name=value` or `--stale`; nil if there is none.
  private static func takeOption(from words: inout ArraySlice<String>, isDocker: Bool) throws -> String? {
    guard let word = words.first else { return nil }
    if word == "--stale" { return words.removeFirst() }
    let spelling = String(word.prefix { $0 != "=" })
    let name = isDocker && spelling == "-c" ? "--context" : spelling
    guard ["--context", "--manager", "--socket", "--timeout"].contains(name) else { return nil }
    words.removeFirst()
    let value = word == spelling ? words.popFirst() ?? "" : String(word.dropFirst(spelling.count + 1))
    if value.isEmpty || value.hasPrefix("-") {
      throw WarrenError(.invalidArgument, "\(spelling) needs a value; give one, or leave the option out")
    }
    return "\(name)=\(value)"
  }
}
