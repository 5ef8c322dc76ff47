import ChildProcess
import ClusterModel
import Foundation
import Synchronization

/// Runs GNU tar and coreutils, and streams their input and output.
enum Program {
  private static let pieceBytes = 512 << 10

  /// - Parameters:
  ///   - what: the text that follows "cannot" in the error message, such as `copy volume data`.
  ///   - tolerated: an exit status besides 0 that also means success.
  ///   - package: what to install when the program is missing.
  ///   - failure: makes the error from the program's own message.
  static func run(
    _ name: String, _ arguments: [String], to what: String, tolerating tolerated: Int32 = 0,
    package: String = "GNU tar and coreutils", failure: ((String) -> WarrenError)? = nil,
    input: @escaping ArchiveSource = { _ in }, output: ArchiveWriter = { _ in }
  ) async throws {
    var command = ChildCommand(name, arguments, input: .stream(input))
    command.environment = ["LC_ALL": "C"]
    command.remedy = "install \(package) to \(what)"
    let exit = try await command.runUntilCancelled { try await forward($0, to: output) }
    if exit.succeeded || exit.status == tolerated { return }
    let message = firstLines(of: exit.errors)
    if let failure { throw failure(message) }
    let isFull = ["No space left", "quota exceeded", "Wrote only"].contains(where: message.contains)
    throw WarrenError(
      isFull ? .resourceExhausted : .failedPrecondition,
      "cannot \(what); " + (isFull ? "the node's disk is full; free some space, then try again" : message))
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

  static func removeTree(_ path: String) async throws {
    try await run("rm", ["--recursive", "--force", "--one-file-system", path], to: "delete \(path)")
  }

  /// Forwards output in large chunks, because each chunk is sent as a separate message.
  private static func forward(_ stream: ChildCommand.Output, to output: ArchiveWriter) async throws {
    var piece: [UInt8] = []
    for try await buffer in stream {
      piece += buffer
      guard piece.count >= pieceBytes else { continue }
      try await output(piece)
      piece.removeAll(keepingCapacity: true)
    }
    if !piece.isEmpty { try await output(piece) }
  }

  /// The first three lines of a program's errors. tar and rsync may print a line for each file.
  static func firstLines(of errors: String) -> String {
    errors.prefix(2048).split(separator: "\n").prefix(3).joined(separator: "; ")
  }
}
