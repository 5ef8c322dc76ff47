import ClientKit
import ClusterModel
import Foundation

/// A machine on which a takeover runs programs as root: this one, or a node that SSH reaches.
struct TakeoverHost: Sendable {
  /// Nil for this machine.
  private(set) var destination: SSHDestination?
  /// The seconds by which its clock is ahead of this machine's, or slightly less.
  private var clockOffset = 0.0

  static let local = TakeoverHost()

  private init() {}

  init(_ destination: SSHDestination) async throws {
    self.destination = destination
    let now = Double(try await lines("date", ["+%s.%N"], to: "read the clock").first ?? "")
    clockOffset = now.map { $0 - Date().timeIntervalSince1970 } ?? 0
  }

  /// Converts a time of this machine, so that it can be compared with the times of the host's files.
  func time(_ seconds: Double) -> Double { seconds + clockOffset }

  /// Runs a program, and returns its standard output, which must be text. The program must be safe to repeat.
  /// - Parameters:
  ///   - input: its standard input. Pass secrets here, since other users can read a command's arguments.
  ///   - what: the action to name in an error, as in "cannot <what>".
  @discardableResult
  func output(
    _ name: String, _ arguments: [String], input: String? = nil, tolerating: Set<Int32> = [], to what: String
  ) async throws -> [UInt8] {
    guard let destination else {
      if let input { return Array(try await LocalProgram.filter(input, with: name, arguments, to: what).utf8) }
      return try await LocalProgram.output(name, arguments, tolerating: tolerating, to: what)
    }
    // /usr/local/bin/docker may be a link to Warren. The loop ends a long copy once its client has gone.
    let script = """
      export PATH=/usr/bin:$PATH:/snap/bin \(LocalProgram.callerVariable)=1
      (trap '' PIPE; while sleep 1 2>&-; do echo >&2 || kill 0; done) >/dev/null &
      trap 'kill $!' EXIT
      \(([name] + arguments).map(\.shellQuoted).joined(separator: " ")) ||
        case $? in \((tolerating.sorted() + [0]).map(String.init).joined(separator: "|"))) ;; *) exit 1 ;; esac
      """
    let run = { Array(try await destination.run(script, input: ScriptInput(text: input ?? ""), to: what).utf8) }
    // Try again, because Ctrl-C also ends ssh, and must not interrupt an undo.
    do { return try await run() } catch let error as WarrenError where error.code == .unavailable {
      return try await run()
    }
  }

  func lines(
    _ name: String, _ arguments: [String], input: String? = nil, tolerating: Set<Int32> = [], to what: String
  ) async throws -> [String] {
    let output = try await output(name, arguments, input: input, tolerating: tolerating, to: what)
    return String(decoding: output, as: UTF8.self).split(separator: "\n").map(String.init)
  }

  /// Runs a script of sh, which finds the arguments in `$1` and so on.
  @discardableResult
  func script(_ text: String, _ arguments: [String] = [], input: String? = nil, to what: String) async throws
    -> [String]
  {
    try await lines("sh", ["-euc", text, "sh"] + arguments, input: input, to: what)
  }

  /// The space that is free in the first of these directories that exists; nil if none does.
  func freeBytes(in directories: [String]) async throws -> Int64? {
    let arguments = ["--block-size=1", "--output=avail", "--"] + directories
    return try await lines("df", arguments, tolerating: [1], to: "measure the disk")
      .compactMap { Int64($0.filter { $0 != " " }) }.first
  }
}
