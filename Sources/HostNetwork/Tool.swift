import ChildInput
import ClusterModel
import Glibc
import Subprocess
import SystemPackage

/// Runs one of the small programs this target lives on (`ip`, `nft`, `conntrack`) and collects what it says.
package enum Tool {
  package struct Output: Sendable {
    package var text: String
    package var errors: String
    package var succeeded: Bool
  }

  /// - Parameter executable: a name on PATH, or an absolute path.
  /// - Throws: `WarrenError(.failedPrecondition)` when the program is not there.
  package static func run(
    _ executable: String, _ arguments: [String], input: String = "", outputLimit: Int = 1 << 20
  ) async throws -> Output {
    guard let path = Self.path(of: executable) else {
      throw WarrenError(.failedPrecondition, "'\(executable)' is not on PATH; install it (see 'warren doctor')")
    }
    do {
      let result = try await Subprocess.run(
        .path(FilePath(path)), arguments: Arguments(arguments),
        input: ChildInput(input), output: .string(limit: outputLimit), error: .string(limit: 1 << 16))
      return Output(text: result.standardOutput, errors: result.standardError, succeeded: result.terminationStatus.isSuccess)
    } catch let error as SubprocessError {
      throw WarrenError(.failedPrecondition, "Could not run '\(executable)'; install it (see 'warren doctor')", cause: error)
    }
  }

  /// For a program whose output has no bound: `run` ends one that exceeds its limit.
  static func runIgnoringOutput(_ executable: String, _ arguments: [String]) async {
    guard let path = path(of: executable) else { return }
    _ = try? await Subprocess.run(
      .path(FilePath(path)), arguments: Arguments(arguments), output: .discarded, error: .discarded)
  }

  /// Starts a program that outlives this process, in a session of its own and with an empty environment.
  /// - Parameter input: the descriptor that is its standard input.
  package static func detach(_ program: String, _ arguments: [String], input: Int32? = nil) async throws {
    let null = try FileDescriptor.open("/dev/null", .readOnly, options: .closeOnExec)
    defer { try? null.close() }
    let result = try await Subprocess.run(
      .path(FilePath(path(of: "setsid") ?? "setsid")), arguments: Arguments(["--fork", program] + arguments),
      environment: .custom([Environment.Key: String]()),
      input: .fileDescriptor(input.map(FileDescriptor.init(rawValue:)) ?? null, closeAfterSpawningProcess: false), output: .discarded,
      error: .discarded)
    guard result.terminationStatus.isSuccess else { throw WarrenError(.internalError, "could not start \(program); see: warren doctor") }
  }

  /// Looked up here because Subprocess tries a name by forking once for each folder of PATH, which takes longer than the program itself.
  static func path(of executable: String) -> String? {
    if executable.hasPrefix("/") { return executable }
    // Without the type, the compiler splits into arrays of characters.
    let folders: [Substring] = (getenv("PATH").map { String(cString: $0) } ?? "").split(separator: ":") + ["/usr/sbin", "/sbin", "/usr/bin", "/bin"]
    return folders.lazy.map { "\($0)/\(executable)" }.first { access($0, X_OK) == 0 }
  }

  /// - Throws: `WarrenError(.internalError)` with the program's own words when it fails.
  @discardableResult
  package static func check(_ executable: String, _ arguments: [String], input: String = "") async throws -> String {
    let output = try await run(executable, arguments, input: input)
    guard output.succeeded else {
      let words = output.errors.isEmpty ? output.text : output.errors
      throw WarrenError(.internalError, "'\(([executable] + arguments).joined(separator: " "))' failed: \(words.trimmed)")
    }
    return output.text
  }
}

extension String {
  /// Without white space and line feeds at its ends.
  var trimmed: String {
    let kept = drop { $0.isWhitespace }
    return String(kept.reversed().drop { $0.isWhitespace }.reversed())
  }
}
