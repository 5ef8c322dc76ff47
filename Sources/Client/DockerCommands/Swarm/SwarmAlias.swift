import ArgumentParser
import ClusterModel
import CommandKit

/// A command of Swarm that one of Warren's does, under other names for some options.
struct SwarmAlias {
  private let typed: String
  private let command: [String]
  /// Docker's spellings, each with Warren's.
  private var spellings: [String: String] = [:]
  /// The options that the command always gets.
  private var implied: [String] = []
  /// Docker's flags, and values of options, that change nothing in Warren.
  private var ignored: [String] = []

  private static let updateSpellings = [
    "--limit-cpu": "--cpus", "--limit-memory": "--memory", "--limit-pids": "--pids-limit",
    "--reserve-cpu": "--reserve-cpus", "--restart-condition": "--restart", "--restart-max-attempts": "--restart-max",
    "--stop-grace-period": "--stop-timeout", "--replicas-max-per-node": "--max-per-node", "-u": "--user",
    "-w": "--workdir",
  ]

  /// - Parameter words: the command line after `docker`.
  init?(_ words: ArraySlice<String>) {
    let path = Array(words.prefix(2))
    typed = "warren docker \(path.joined(separator: " "))"
    switch (path.first, path.last) {
    case ("stack", "config"), ("service", "scale"), ("service", "rollback"): command = path
    case ("service", "update"):
      let rollsBack = words.map(\.keyAndValue).contains { $0 == "--rollback" && FlagTable.boolean($1) != false }
      command = rollsBack ? ["service", "rollback"] : path
      spellings = Self.updateSpellings
      ignored = ["--with-registry-auth", "--no-resolve-image", "--rollback"]
    case ("service", "logs"):
      command = path
      spellings = ["--raw": "--no-prefix"]
      ignored = ["--no-trunc", "--no-resolve", "--no-task-ids", "--tail=all"]
    case ("secret", "create"), ("config", "create"):
      command = path
      // Docker prints only the id, which scripts capture.
      implied = ["--quiet"]
    case ("service", "rm"), ("service", "remove"), ("secret", "rm"), ("secret", "remove"), ("config", "rm"),
      ("config", "remove"):
      command = [path[0], "delete"]
    default: return nil
    }
  }

  /// Returns Warren's command line.
  func arguments(for words: ArraySlice<String>, root: any ParsableCommand.Type) throws -> [String] {
    let target = command.reduce(root) { $0.subcommand(named: $1) ?? $0 }
    var table = try FlagTable(target, path: typed, for: words)
    for (spelling, name) in spellings { table.add(spelling, for: name) }
    for flag in ignored { table.add(flag: flag) }
    let normalized = try table.normalized(words, endsAtArgument: false)
    let options = normalized.prefix { $0 != "--" }.filter { !ignored.contains($0) }
    // Swarm publishes on the routing mesh by default, and removes a port by its target.
    if options.contains(where: { $0.hasPrefix("--publish-") }) {
      throw WarrenError(
        .invalidArgument,
        "'\(typed)' does not change ports; nothing was changed; deploy the stack's file, or use 'warren service update'"
      )
    }
    // Leave out `--`, after which `service update` expects a container's command.
    return command + normalized.drop { $0 != "--" }.dropFirst() + implied + options
  }
}
