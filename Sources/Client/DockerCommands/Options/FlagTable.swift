import ArgumentParser
import ClusterModel
import Foundation

/// Parses a command's options as Compose does, by the rules of Go's pflag: `-n5`, `--tail -1`, `--rm=false`.
struct FlagTable {
  private struct Entry {
    let name: String
    let takesValue: Bool
  }

  /// ArgumentParser's JSON description of a command. Reading it avoids declaring each option twice.
  private struct ToolInfo: Decodable {
    struct Name: Decodable {
      let kind: String
      let name: String
    }
    struct Argument: Decodable {
      let kind: String
      let names: [Name]?
    }
    struct Command: Decodable { let arguments: [Argument] }

    let command: Command
  }

  private let path: String
  /// The options by their spelling, such as `-f` or `--file`.
  private var entries = ["--version": Entry(name: "--version", takesValue: false)]

  /// - Parameters:
  ///   - path: the command's full name, for error messages.
  ///   - words: the words that will be parsed. Describing a command is slow, so it is skipped if none is an option.
  init(_ command: any ParsableArguments.Type, path: String, for words: some Sequence<String>) throws {
    self.path = path
    guard words.contains(where: { $0.hasPrefix("-") }) else { return }
    for argument in try JSONDecoder().decode(ToolInfo.self, from: Data(command._dumpHelp().utf8)).command.arguments {
      let spellings = (argument.names ?? []).map { ($0.kind == "long" ? "--" : "-") + $0.name }
      guard let name = spellings.first(where: { $0.hasPrefix("--") }) else { continue }
      for spelling in spellings { entries[spelling] = Entry(name: name, takesValue: argument.kind == "option") }
    }
    // `-f` and `-p` mean `--file` and `--project-name`, unless the command defines them itself.
    for (short, long) in [("-f", "--file"), ("-p", "--project-name")] {
      entries[short] = entries[short] ?? entries[long]
    }
  }

  /// Makes `spelling` stand for the option `name`, replacing any earlier meaning.
  mutating func add(_ spelling: String, for name: String) { entries[spelling] = entries[name] }

  /// Accepts a flag that the command does not declare.
  mutating func add(flag: String) { entries[flag] = Entry(name: flag, takesValue: false) }

  /// Returns the options under their long names, followed by `--` and the arguments.
  /// - Parameter endsAtArgument: whether everything after the first argument is a container's command.
  func normalized(_ words: ArraySlice<String>, endsAtArgument: Bool) throws(WarrenError) -> [String] {
    var words = words
    var options = try take(from: &words)
    var positionals: [String] = []
    while let word = words.popFirst(), word != "--" {
      positionals.append(word)
      if endsAtArgument { break }
      options += try take(from: &words)
    }
    positionals += words
    return options + (positionals.isEmpty ? [] : ["--"] + positionals)
  }

  /// Removes the options at the front of `words`, and returns them under their long names.
  func take(from words: inout ArraySlice<String>) throws(WarrenError) -> [String] {
    var options: [String] = []
    while var word = words.first, word.hasPrefix("-"), word != "-", word != "--" {
      words.removeFirst()
      while !word.isEmpty {
        let spelling = String(word.hasPrefix("--") ? word.prefix { $0 != "=" } : word.prefix(2))
        let rest = String(word.dropFirst(spelling.count))
        guard let entry = entries[spelling] else { throw error("'\(path)' does not support the flag \(spelling)") }
        word = ""
        if entry.takesValue {
          guard let value = rest.isEmpty ? words.popFirst() : String(rest.trimmingPrefix("=")) else {
            throw error("the flag \(spelling) needs a value")
          }
          options += value.isEmpty ? [entry.name, ""] : ["\(entry.name)=\(value)"]
        } else if rest.hasPrefix("=") {
          guard let isOn = Self.boolean(String(rest.dropFirst())) else {
            throw error("the flag \(spelling) takes only true or false")
          }
          options += [isOn ? entry.name : entries["--no" + entry.name.dropFirst()]?.name].compactMap(\.self)
        } else {
          options.append(entry.name)
          if !rest.isEmpty { word = "-" + rest }
        }
      }
    }
    return options
  }

  static func boolean(_ text: String) -> Bool? {
    ["1": true, "t": true, "true": true, "0": false, "f": false, "false": false][text.lowercased()]
  }

  private func error(_ text: String) -> WarrenError {
    WarrenError(.invalidArgument, "\(text); nothing was changed; see '\(path) --help'")
  }
}
