import ClusterModel
import Foundation
import Subprocess
import SystemPackage

/// Runs programs on the user's machine. All that they print goes to standard error, which keeps `-o json` clean.
enum LocalProgram {
  static func isInstalled(_ name: String) -> Bool {
    (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":").contains {
      FileManager.default.isExecutableFile(atPath: "\($0)/\(name)")
    }
  }

  /// - Parameter what: for the error: `build the image of web`.
  static func run(_ name: String, _ arguments: [String], environment: [String: String] = [:], to what: String) async throws {
    let variables = Dictionary(environment.map { (Environment.Key(stringLiteral: $0.key), Optional($0.value)) }) { $1 }
    let status: TerminationStatus
    do {
      status = try await Subprocess.run(
        .name(name), arguments: Arguments(arguments), environment: .inherit.updating(variables),
        output: .fileDescriptor(.standardError, closeAfterSpawningProcess: false),
        error: .fileDescriptor(.standardError, closeAfterSpawningProcess: false)
      ).terminationStatus
    } catch { throw WarrenError(.failedPrecondition, "cannot \(what); \(name) did not run; install it", cause: error) }
    if !status.isSuccess { throw WarrenError(.failedPrecondition, "cannot \(what); \(name) failed, and says why above; no service was changed") }
  }

  /// Only this user can enter it.
  static func withTemporaryDirectory<Result>(_ body: (String) async throws -> Result) async throws -> Result {
    let directory = FileManager.default.temporaryDirectory.appending(path: "warren-\(UUID())").path
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: false, attributes: [.posixPermissions: 0o700])
    defer { try? FileManager.default.removeItem(atPath: directory) }
    return try await body(directory)
  }
}
