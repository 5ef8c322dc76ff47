package import ChildProcess
import ClusterModel

/// Runs the system's tools, such as `nft`, `ip`, `iptables` and `conntrack`.
package enum Tool {
  /// The default timeout. The tools take milliseconds, or seconds for a large ruleset on a busy node.
  package static let timeout = Duration.seconds(60)

  package static func run(
    _ program: String, _ arguments: [String], input: String = "", timeout: Duration = timeout,
    outputLimit: Int = 1 << 20
  ) async throws -> ChildCommand.Exit<String> {
    try await ChildCommand(program, arguments, input: .text(input)).text(timeout: timeout, limit: outputLimit)
  }

  /// - Throws: `internalError` with the program's message when it fails.
  @discardableResult
  package static func check(
    _ program: String, _ arguments: [String], input: String = "", timeout: Duration = timeout,
    clock: any Clock<Duration> = .continuous
  ) async throws -> String {
    let command = ChildCommand(program, arguments, input: .text(input))
    let exit = try await command.text(timeout: timeout, clock: clock, limit: 1 << 20)
    if exit.succeeded { return exit.output }
    let message = (exit.errors.isEmpty ? exit.output : exit.errors).trimmed
    throw WarrenError(.internalError, "\(program) failed: \(message)")
  }

  /// Starts a program that outlives this process, and inherits only `PATH` of its environment.
  /// - Parameter input: the descriptor to use as the program's standard input.
  package static func detach(_ program: String, _ arguments: [String], input: Int32? = nil) async throws {
    let script = #"exec setsid --fork "$@" >/dev/null 2>&1"#
    var command = ChildCommand("sh", ["-c", script, "sh", program] + arguments, input: input.map { .descriptor($0) })
    command.environment = [:]
    guard try await command.text(timeout: timeout, limit: 0).succeeded else {
      throw WarrenError(.internalError, "could not start \(program); see: warren doctor")
    }
  }
}

extension String {
  var trimmed: String {
    let kept = drop { $0.isWhitespace }
    return String(kept.reversed().drop { $0.isWhitespace }.reversed())
  }
}
