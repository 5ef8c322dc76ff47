import ArgumentParser
import FoundationEssentials

/// Checks the records in a run's directory, whose layout `run.sh` describes.
struct Judge: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Judge what was written down in a run, or in one round of it.")

  @Argument(help: "The directory.") var directory: String
  @Option(help: "Judge this seed's round; without it, the end of the run.") var seed: UInt64?

  func run() async throws {
    let logs = try logs()
    let violations =
      try Oracle.endings(logs, spare: FaultPlan.Machines().spare) + Oracle.leaders(logs) + (seed.map(round) ?? end())
    for violation in violations { print("VIOLATION \(violation)") }
    if !violations.isEmpty { throw ExitCode.failure }
  }

  private func round(_ seed: UInt64) throws -> [Violation] {
    let history = try JSONDecoder().decode(
      History.self, from: try Data(contentsOf: URL(filePath: "\(directory)/\(seed)/history.json")))
    return Oracle.linearizability(history) + Oracle.answers(history) + Oracle.settling(history)
      + Oracle.commandLine(history, acknowledged: try lines("\(seed)/acknowledged"))
      + Oracle.untouched(before: try lines("\(seed)/untouched.before"), after: try lines("\(seed)/untouched.after"))
      + Oracle.inventory(history, nodes: try lines("\(seed)/nodes"), found: try lines("\(seed)/found"))
  }

  private func end() throws -> [Violation] {
    Oracle.leftovers(try lines("leftovers"))
      + Oracle.processes(before: try lines("processes.before"), after: try lines("processes.after"))
  }

  private func lines(_ file: String) throws -> [String] {
    try String(contentsOf: URL(filePath: "\(directory)/\(file)"), encoding: .utf8).split(separator: "\n").map(
      String.init)
  }

  /// Each machine's log, by the machine's name.
  private func logs() throws -> [String: String] {
    let files = try FileManager.default.contentsOfDirectory(atPath: "\(directory)/log").filter { $0.hasSuffix(".log") }
    return try Dictionary(
      uniqueKeysWithValues: files.map {
        (
          String($0.dropLast(".log".count)),
          String(decoding: try Data(contentsOf: URL(filePath: "\(directory)/log/\($0)")), as: UTF8.self)
        )
      })
  }
}
