package import ClusterModel
import Foundation
import ProgramSupport
package import Subprocess
import SystemPackage

/// Runs programs on the user's machine. Their output goes to standard error, so it cannot corrupt `-o json` output.
package enum LocalProgram {
  /// The environment variable that Warren sets for its child programs, so that `warren docker` can detect recursion.
  package static let callerVariable = "WARREN_IS_CALLER"

  /// The first program of this name in `PATH` that is not a link to Warren.
  package static func find(_ name: String) -> String? {
    let own = "/proc/self/exe".realPath
    let candidates = (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":").map { "\($0)/\(name)" }
    return candidates.first { path in
      FileManager.default.isExecutableFile(atPath: path) && path.realPath != own && !path.realPath.hasSuffix("/warren")
    }
  }

  package static func isInstalled(_ name: String) -> Bool { find(name) != nil }

  /// Runs a program in its own process group, where Ctrl-C does not reach it, and returns its standard output.
  /// - Parameters:
  ///   - tolerated: the nonzero exit statuses that count as success.
  ///   - what: the action to name in an error, as in "cannot <what>". The error also quotes the program's stderr.
  @discardableResult
  package static func output(
    _ name: String, _ arguments: [String], tolerating tolerated: Set<Int32> = [], to what: String
  ) async throws -> [UInt8] {
    let result = try await Subprocess.run(
      try configuration(name, arguments, to: what), output: .bytes(limit: 256 << 20), error: .bytes(limit: 16 << 20))
    try check(result.terminationStatus, errors: result.standardError, tolerating: tolerated, to: what)
    return result.standardOutput
  }

  /// Runs a filter. The text goes through a pipe, so that no other user can read it in the process list.
  package static func filter(_ text: String, with name: String, _ arguments: [String], to what: String) async throws
    -> String
  {
    let result = try await Subprocess.run(
      try configuration(name, arguments, to: what), input: .string(text), output: .bytes(limit: 1 << 20),
      error: .bytes(limit: 1 << 20))
    try check(result.terminationStatus, errors: result.standardError, to: what)
    return String(decoding: result.standardOutput, as: UTF8.self)
  }

  /// Runs a program and saves its standard output in a new file. The output passes through a pipe, because a snap
  /// package may not write to files outside the home directory, even through an inherited descriptor.
  package static func writeOutput(_ name: String, _ arguments: [String], toFile path: String, to what: String)
    async throws
  {
    do {
      let file = try FileDescriptor.open(
        path, .writeOnly, options: [.create, .truncate, .closeOnExec], permissions: .ownerReadWrite)
      defer { try? file.close() }
      let result = try await Subprocess.run(
        try configuration(name, arguments, to: what), input: .none, output: .sequence, error: .bytes(limit: 16 << 20)
      ) { child in
        for try await piece in child.standardOutput { _ = try piece.withUnsafeBytes { try file.writeAll($0) } }
      }
      try check(result.terminationStatus, errors: result.standardError, to: what)
    } catch let error as Errno {
      throw WarrenError(.failedPrecondition, "cannot \(what); \(path) cannot be written (\(error)); check its disk")
    }
  }

  private static func configuration(_ name: String, _ arguments: [String], to what: String) throws -> Configuration {
    guard let path = find(name) else {
      throw WarrenError(.failedPrecondition, "cannot \(what); \(name) is not installed; install it")
    }
    var platform = PlatformOptions()
    platform.processGroupID = 0
    return Configuration(
      executable: .path(FilePath(path)), arguments: Arguments(arguments),
      environment: .inherit.updating([Environment.Key(stringLiteral: callerVariable): "1", "LC_ALL": "C"]),
      platformOptions: platform)
  }

  private static func check(
    _ status: TerminationStatus, errors: [UInt8], tolerating tolerated: Set<Int32> = [], to what: String
  ) throws {
    try Task.checkCancellation()
    if case .exited(let code) = status, code == 0 || tolerated.contains(code) { return }
    let words = String(decoding: errors, as: UTF8.self).split(separator: "\n").suffix(3)
    throw WarrenError(.failedPrecondition, "cannot \(what); \(words.joined(separator: " ").clipped(toBytes: 1024))")
  }

  /// - Parameters:
  ///   - what: the action to name in an error, such as `build the image of web` for "cannot build the image…".
  ///   - advice: ends the error if the program fails.
  package static func run(
    _ name: String, _ arguments: [String], environment: [String: String] = [:], input: some InputProtocol = .none,
    to what: String, advice: String? = nil
  ) async throws {
    let status = try await starting(name, arguments, environment: environment, to: what) { configuration in
      try await Subprocess.run(
        configuration, input: input, output: .fileDescriptor(.standardError, closeAfterSpawningProcess: false),
        error: .fileDescriptor(.standardError, closeAfterSpawningProcess: false)
      ).terminationStatus
    }
    if !status.isSuccess { throw failure(of: name, to: what, advice: advice) }
  }

  /// Runs a program, and passes each line of both its output streams to `line`. Returns whether it succeeded.
  package static func read(
    _ name: String, _ arguments: [String], environment: [String: String], input: some InputProtocol = .none,
    to what: String, line: (Substring) -> Void
  ) async throws -> Bool {
    try await starting(name, arguments, environment: environment, to: what) { configuration in
      try await Subprocess.run(configuration, input: input, output: .sequence, error: .combinedWithOutput) { child in
        var pending: [UInt8] = []
        for try await piece in child.standardOutput {
          piece.withUnsafeBytes { pending += $0 }
          var lines = pending.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
          // A progress bar may never end its line.
          pending = lines.last?.count ?? 0 < 1 << 16 ? Array(lines.popLast() ?? []) : []
          for bytes in lines { line(String(decoding: bytes, as: UTF8.self)[...]) }
        }
        if !pending.isEmpty { line(String(decoding: pending, as: UTF8.self)[...]) }
      }.terminationStatus
    }.isSuccess
  }

  /// The error for a program that has printed why it failed.
  package static func failure(of name: String, to what: String, advice: String?) -> WarrenError {
    let text = "cannot \(what); \(name) failed, and says why above; no service was changed"
    return WarrenError(.failedPrecondition, text + (advice.map { "; \($0)" } ?? ""))
  }

  private static func starting(
    _ name: String, _ arguments: [String], environment: [String: String], to what: String,
    _ run: (Configuration) async throws -> TerminationStatus
  ) async throws -> TerminationStatus {
    let environment = environment.merging([callerVariable: "1"]) { $1 }
    let variables = Dictionary(environment.map { (Environment.Key(stringLiteral: $0.key), Optional($0.value)) }) { $1 }
    let configuration = Configuration(
      executable: find(name).map { .path(FilePath($0)) } ?? .name(name), arguments: Arguments(arguments),
      environment: .inherit.updating(variables))
    do { return try await run(configuration) } catch {
      throw WarrenError(.failedPrecondition, "cannot \(what); \(name) did not run; install it", cause: error)
    }
  }

  /// Runs `body` with a temporary directory that only this user can enter, and then removes the directory.
  package static func withTemporaryDirectory<Result>(
    in parent: String = FileManager.default.temporaryDirectory.path, _ body: (String) async throws -> Result
  ) async throws -> Result {
    let directory = "\(parent)/warren-\(UUID())"
    try FileManager.default.createDirectory(
      atPath: directory, withIntermediateDirectories: false, attributes: [.posixPermissions: 0o700])
    defer { try? FileManager.default.removeItem(atPath: directory) }
    return try await body(directory)
  }
}
