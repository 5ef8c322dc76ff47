/// For shell completion: extracts options such as `--context`, which select the cluster, from a partial command line.
enum CompletionConnection {
  static func arguments(_ line: [String]) -> [String] {
    line.enumerated().flatMap { index, argument in
      if argument.hasPrefix("--socket=") || argument.hasPrefix("--manager=") { return [argument] }
      guard ["--socket", "--manager"].contains(argument), index + 1 < line.count else { return [] }
      return [argument, line[index + 1]]
    }
  }
}
