import ChildInput
import ClusterModel
import Foundation
import Subprocess
import Synchronization
import SystemPackage

/// Runs GNU tar and coreutils, and streams their input and output.
enum Program {
  private static let pieceBytes = 512 << 10
  private static let environment = Environment.custom(["PATH": "/usr/local/bin:/usr/bin:/bin", "LC_ALL": "C"])

  /// - Parameters:
  ///   - what: for the error: `copy volume data`.
  ///   - tolerated: an exit status besides 0 that is no failure.
  ///   - package: what to install when the program is missing.
  ///   - failure: makes the error from the program's own words.
  static func run(
    _ name: String, _ arguments: [String], to what: String, tolerating tolerated: Int32 = 0,
    package: String = "GNU tar and coreutils", failure: ((String) -> WarrenError)? = nil,
    input: @escaping ArchiveSource = { _ in }, output: ArchiveWriter = { _ in }
  ) async throws {
    let result: ExecutionResult<String, SequenceOutput, SequenceOutput>
    do {
      result = try await Subprocess.run(
        .name(name), arguments: Arguments(arguments), environment: environment, input: ChildInput(streaming: input), output: .sequence,
        error: .sequence
      ) { execution in
        async let words = firstLines(of: execution.standardError)
        do {
          try await forward(execution.standardOutput, to: output)
        } catch {
          try? execution.send(signal: .kill)
          throw error
        }
        return try await words
      }
    } catch let error as SubprocessError {
      try Task.checkCancellation()
      throw WarrenError(.failedPrecondition, "cannot \(what); \(name) did not run; install \(package)", cause: error)
    }
    try Task.checkCancellation()
    if result.terminationStatus.isSuccess || result.terminationStatus == .exited(tolerated) { return }
    if let failure { throw failure(result.closureResult) }
    let isFull = ["No space left", "quota exceeded", "Wrote only"].contains(where: result.closureResult.contains)
    throw WarrenError(
      isFull ? .resourceExhausted : .failedPrecondition,
      "cannot \(what); " + (isFull ? "the node's disk is full; free some space, then try again" : result.closureResult))
  }

  static func text(
    _ name: String, _ arguments: [String], to what: String, tolerating tolerated: Int32 = 0, input: String = ""
  ) async throws -> String {
    let bytes = Mutex<[UInt8]>([])
    try await run(
      name, arguments, to: what, tolerating: tolerated,
      input: { if !input.isEmpty { try await $0(Array(input.utf8)) } },
      output: { piece in bytes.withLock { $0 += piece } })
    return bytes.withLock { String(decoding: $0, as: UTF8.self) }
  }

  /// In large pieces, because each becomes a message.
  private static func forward(_ stream: SubprocessOutputSequence, to output: ArchiveWriter) async throws {
    var piece: [UInt8] = []
    for try await buffer in stream {
      buffer.withUnsafeBytes { piece.append(contentsOf: $0) }
      guard piece.count >= pieceBytes else { continue }
      try await output(piece)
      piece.removeAll(keepingCapacity: true)
    }
    if !piece.isEmpty { try await output(piece) }
  }

  /// Reads all of it: tar may print a line for each file.
  static func firstLines(of stream: SubprocessOutputSequence) async throws -> String {
    var bytes: [UInt8] = []
    for try await buffer in stream where bytes.count < 1024 { buffer.withUnsafeBytes { bytes += $0.prefix(1024) } }
    return String(decoding: bytes, as: UTF8.self).split(separator: "\n").prefix(3).joined(separator: "; ")
  }
}
