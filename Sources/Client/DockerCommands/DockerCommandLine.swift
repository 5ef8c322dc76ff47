package import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Foundation

/// Translates Docker's command line and exit codes, where they differ from Warren's.
package enum DockerCommandLine {
  /// Docker's two-word commands, each with its short form.
  private static let synonyms = [
    ["container", "ls"]: ["ps"], ["container", "list"]: ["ps"], ["image", "ls"]: ["images"],
    ["image", "list"]: ["images"], ["image", "rm"]: ["rmi"], ["image", "pull"]: ["pull"],
    ["image", "build"]: ["build"], ["image", "tag"]: ["tag"], ["image", "load"]: ["load"],
    ["image", "inspect"]: ["inspect", "--type=image"], ["container", "inspect"]: ["inspect", "--type=container"],
    ["system", "info"]: ["info"], ["buildx", "build"]: ["build"], ["builder", "build"]: ["build"],
    ["buildx", "prune"]: ["builder", "prune"],
  ]

  /// The Docker commands that Warren lacks, each with what to do instead.
  private static let alternatives = [
    "attach": "use 'warren docker logs -f', or 'warren docker exec -it'",
    "commit": "put the changes into a Dockerfile, and use 'warren docker build'",
    "save": "nodes copy images from each other; for an archive, use 'skopeo copy' or your builder",
    "push": "nodes copy built images from each other; for a registry, use your builder",
    "export": "use 'warren docker cp CONTAINER:/ -'", "events": "use 'warren events -f'",
    "pause": "use 'warren docker stop', which keeps the container's files", "unpause": "use 'warren docker start'",
    "update": "use 'warren service update'",
    "swarm": "use 'warren cluster init' and 'warren node add'", "service create": "use 'warren service create'",
    "node promote": "use 'warren node promote'", "node demote": "use 'warren node demote'",
    "node rm": "use 'warren node remove'", "node remove": "use 'warren node remove'",
    "context": "use 'warren context'",
  ]

  /// Docker's alternative spellings of `run` options. In other commands `-h` asks for help.
  private static let runSpellings = [
    "-h": "--hostname", "--net": "--network", "--net-alias": "--network-alias", "--dns-opt": "--dns-option",
  ]

  /// Rewrites a `docker` or `compose` command line for ArgumentParser. See `ComposeCommandLine.normalized`.
  /// - Parameter root: Warren's command tree, whose commands do the work of some of Swarm's.
  package static func normalized(_ arguments: [String], root: any ParsableCommand.Type) throws -> [String] {
    guard arguments.first == "docker" else { return try ComposeCommandLine.normalized(arguments) }
    if ProcessInfo.processInfo.environment[LocalProgram.callerVariable] != nil {
      throw WarrenError(
        .failedPrecondition, "the 'docker' in PATH is Warren; make it a link, which Warren can tell apart")
    }
    var words = arguments.dropFirst()
    if let short = synonyms[Array(words.prefix(2))] { words = short + words.dropFirst(2) }
    if words.first == "container", let verb = words.dropFirst().first, DockerGroup.subcommand(named: verb) != nil {
      words.removeFirst()
    }
    if words == ["-v"] || words == ["--version"] { return ["docker", "version", "--one-line"] }
    if words.first == "compose" { return try compose(Array(words)) }
    if let alias = SwarmAlias(words) { return try alias.arguments(for: words.dropFirst(2), root: root) }
    var command: any ParsableCommand.Type = DockerGroup.self
    var path = ["docker"]
    while !command.configuration.subcommands.isEmpty, let word = words.popFirst() {
      if ["help", "-h", "--help"].contains(word) { return ["help"] + path + words }
      guard let child = command.subcommand(named: word) else {
        let group = "warren \(path.joined(separator: " "))"
        let name = String(word.prefix { $0 != "=" }).clipped(toBytes: 24).quoted
        let advice = alternatives[(path.dropFirst() + [word]).joined(separator: " ")] ?? "see '\(group) --help'"
        throw WarrenError(.invalidArgument, "'\(group)' does not support \(name); \(advice)")
      }
      command = child
      path.append(word)
    }
    var table = try FlagTable(command, path: "warren \(path.joined(separator: " "))", for: words)
    let makesContainer = command == DockerRun.self || command == DockerCreate.self
    for (spelling, name) in runSpellings where makesContainer { table.add(spelling, for: name) }
    return try path + table.normalized(words, endsAtArgument: makesContainer || command == DockerExec.self)
  }

  private static func compose(_ words: [String]) throws -> [String] {
    let isVersion = words.count == 2 && ["-v", "--version"].contains(words[1])
    var result = try ComposeCommandLine.normalized(isVersion ? ["compose", "version"] : words)
    if result.count > 1, result[0] == "compose", ["config", "version"].contains(result[1]) {
      result.insert("--as-docker", at: 2)
    }
    return result
  }

  /// Maps Warren's exit codes to those of Docker. Docker exits with 1 for its own errors, except that `run` uses 125,
  /// because there 1 may be the container's exit status.
  package static func exitCode(for code: Int32, of arguments: [String]) -> Int32 {
    guard arguments.first == "docker" || arguments.first == "compose" else { return code }
    let status = ComposeCommandLine.exitCode(for: code)
    let isRun = arguments.starts(with: ["docker", "run"]) || arguments.starts(with: ["docker", "container", "run"])
    return status == ExitCodes.failed && isRun ? 125 : status
  }
}
