package import ArgumentParser
package import ClusterModel

/// Builds the error for an unknown subcommand.
package enum UnknownVerb {
  /// - Returns: nil when the arguments name no unknown subcommand.
  package static func error(in arguments: [String], root: any ParsableCommand.Type) -> WarrenError? {
    var command = root
    var path = root._commandName
    for word in arguments {
      let children = command.configuration.subcommands
      // Stop at an argument that is not a plain word: it may be a join token, which the error must not quote.
      guard !children.isEmpty, word != "help", word.wholeMatch(of: /[A-Za-z][A-Za-z-]{0,23}/) != nil else { return nil }
      guard let child = command.subcommand(named: word) else {
        let guesses = guesses(for: word.lowercased(), under: command, at: path).map { "'\($0)'" }
        let hint = guesses.isEmpty ? "" : "did you mean \(guesses.prefix(3).joined(separator: " or "))? "
        return WarrenError(.invalidArgument, "'\(word)' is not a command of '\(path)'; \(hint)see '\(path) --help'")
      }
      command = child
      path += " \(word)"
    }
    return nil
  }

  private static let synonyms = [
    ["list", "ls", "ps", "status"], ["delete", "remove", "rm", "destroy", "down"],
    ["inspect", "info", "show", "describe", "get", "status"], ["create", "add", "new"],
    ["deploy", "up", "update", "upgrade"],
  ]

  private static func guesses(for word: String, under command: any ParsableCommand.Type, at path: String) -> [String] {
    let children = command.configuration.subcommands.filter { $0.configuration.shouldDisplay }
    let nested = children.filter { $0.subcommand(named: word) != nil }
    let names = children.map { $0._commandName }
    let isPlural = names.contains { $0 + "s" == word }
    if !nested.isEmpty, !isPlural { return nested.map { "\(path) \($0._commandName) \(word)" } }
    let related = names.filter { name in synonyms.contains { $0.contains(word) && $0.contains(name) } }
    let distance = { (name: String) in
      name.sorted() == word.sorted() || name.hasPrefix(word) ? 1 : name.editDistance(to: word)
    }
    let limit = min(names.map(distance).min() ?? 0, word.count > 5 ? 2 : 1)
    let found = related.isEmpty ? names.filter { distance($0) <= limit } : related
    return found.map { "\(path) \($0)" }
  }
}

extension ParsableCommand {
  /// Returns the subcommand with this name or alias.
  package static func subcommand(named name: String) -> (any ParsableCommand.Type)? {
    configuration.subcommands.first { $0._commandName == name || $0.configuration.aliases.contains(name) }
  }
}
