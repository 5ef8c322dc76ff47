import ClusterModel
import Containerd

/// A user-supplied command that writes a database dump to its standard output.
struct DumpCommand: Sendable {
  private static let notFound: Int32 = 127
  private static let keptErrorBytes = 300

  let arguments: [String]
  /// The name of the data, for messages. Messages never quote the arguments, which may hold a password.
  let name: String

  /// Runs the command in the first candidate container that is running and has the program.
  /// - Throws: unless the command prints something and exits with 0.
  func run(inOneOf candidates: [String], _ containers: Containers, to write: ArchiveWriter) async throws {
    var reason: String?
    for id in candidates {
      guard let output = try await containers.dump(in: id, arguments) else { continue }
      var errors: [UInt8] = []
      var hasWritten = false
      var code: Int32?
      for try await part in output {
        switch part {
        case .stdout(let bytes):
          hasWritten = true
          try await write(bytes)
        case .stderr(let bytes): errors = (errors + bytes).suffix(Self.keptErrorBytes)
        case .exit(let status): code = status
        }
      }
      try Task.checkCancellation()
      if code == 0 {
        if hasWritten { return }
        // Treat empty output as an error. `pg_dump --file`, for example, succeeds but leaves nothing to back up.
        reason = "its command printed nothing; make it write the dump to its standard output"
        break
      }
      let words = ProbeOutcome.line(String(decoding: errors, as: UTF8.self))
      let end = code.map { "exited with \($0)" } ?? "ended without an exit code"
      reason = "its command \(end)\(words.isEmpty ? "" : ": \(words)"); try the command with 'warren service exec'"
      if hasWritten || code != Self.notFound { break }
    }
    guard let reason else {
      throw WarrenError(.notFound, "cannot dump \(name); no running task on its node mounts it; start its service")
    }
    throw WarrenError(.failedPrecondition, "cannot dump \(name); \(reason)")
  }
}
