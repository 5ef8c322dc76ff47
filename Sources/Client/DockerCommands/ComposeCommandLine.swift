import ArgumentParser
import ClusterModel
import CommandKit

/// Translates Compose's command line and exit codes, where they differ from Warren's.
enum ComposeCommandLine {
  /// The Compose commands that Warren lacks, each with its nearest alternative.
  private static let alternatives = [
    "attach": "compose logs -f", "events": "events -f", "pause": "compose stop", "unpause": "compose start",
    "watch": "compose up -d --build", "export": "compose cp SERVICE:/ -", "push": "compose build",
    "commit": "compose build", "publish": "compose config",
  ]

  private struct LeadingOptions: ParsableArguments {
    @OptionGroup var common: ProjectOptions
    @Flag var dryRun = false
  }

  /// Rewrites `compose …` as `compose VERB --name=value… -- ARGUMENT…`, and leaves other commands unchanged.
  /// ArgumentParser alone could not tell that `-f` has two meanings in `-f FILE logs -f`.
  static func normalized(_ arguments: [String]) throws -> [String] {
    guard arguments.first == "compose" else { return arguments }
    var words = arguments.dropFirst()
    let leadingTable = try FlagTable(LeadingOptions.self, path: "warren compose", for: words.prefix(1))
    var leading = try leadingTable.take(from: &words)[...]
    guard let verb = words.popFirst() else { return ["compose"] + leading.filter { $0 == "--version" } }
    if verb == "help" { return ["help", "compose"] + words }
    if let other = alternatives[verb] {
      throw WarrenError(.invalidArgument, "'compose \(verb)' is not supported; the nearest is 'warren \(other)'")
    }
    guard let command = ComposeGroup.subcommand(named: verb) else { return ["compose", verb] }
    let table = try FlagTable(command, path: "warren compose \(verb)", for: leading + words)
    let options = try table.take(from: &leading)
    return try ["compose", verb] + options + table.normalized(words, endsAtArgument: verb == "exec" || verb == "run")
  }

  /// Maps every error exit code to 1, as Compose does. Codes above 128, which report a signal, are kept.
  static func exitCode(for code: Int32) -> Int32 { code == 0 || code > 128 ? code : ExitCodes.failed }
}
