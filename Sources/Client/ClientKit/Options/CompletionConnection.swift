/// Extracts the options that select the cluster from a command line that is being completed.
enum CompletionConnection {
  static func arguments(_ line: [String]) -> [String] {
    line.enumerated().flatMap { index, argument in
      if argument.hasPrefix("--socket=") || argument.hasPrefix("--manager=") { return [argument] }
      guard ["--socket", "--manager"].contains(argument), index + 1 < line.count else { return [] }
      return [argument, line[index + 1]]
    }
  }
}
