import ChildProcess
import ClusterModel
import Foundation
import SystemPackage

/// Runs lego 4.9 or later, unprivileged, in an in-memory directory that exists for the duration of one order.
package struct Lego: ACMEClient {
  /// The user ID that lego runs as. Other processes with the same ID could read lego's environment, so this is an ID
  /// that Debian reserves, rather than `nobody`.
  private static let user: UInt32 = 65533
  private static let mostBytes = 64 << 10
  private let clock = ContinuousClock()

  /// Removes the files of any order that a killed daemon left behind.
  package init() {
    _ = PrivateDirectory(for: "lego")
  }

  package var isInstalled: Bool { SearchPath().find("lego") != nil }

  package func order(_ order: LegoOrder) async throws -> OrderResult {
    // Some DNS providers take most of an hour to publish a record.
    let limit = Duration.seconds(order.dns == nil ? 180 : 5400)
    do {
      return try await withDeadline(limit, clock: clock) { try await perform(order) }
    } catch is DeadlineExceeded {
      throw OrderError(.other, "lego did not finish in \(DurationText.format(limit))")
    }
  }

  private func perform(_ order: LegoOrder) async throws -> OrderResult {
    // lego 5 takes the options after the command. Detect the version from the help text, since Debian's build reports
    // its version only as "dev".
    let help = try await run(["run", "--help"], in: "/", environment: [:])
    let command = LegoCommand(order: order, isVersion5: help.output.contains("--domains"))
    do {
      return try await run(command.run, of: command, files: command.files.merging(command.accountFiles) { $1 }) {
        .issued(chain: try read("\($0)/\(command.result).crt"), key: try read("\($0)/\(command.result).key"))
      }
    } catch let error as OrderError where error.cause == .unregistered && command.isVersion5 {
      // lego 5 registers only account keys that it generated itself.
      return try await run(command.register, of: command, files: command.files) {
        .registered(accountKey: try read("\($0)/\(command.accountKey)"))
      }
    }
  }

  private func run(
    _ arguments: [String], of command: LegoCommand, files: [String: String],
    collect: (_ directory: String) throws -> OrderResult
  ) async throws -> OrderResult {
    let directory = PrivateDirectory(for: "lego")
    defer { directory.remove() }
    for (name, text) in files { try directory.write(Array(text.utf8), as: name) }
    if geteuid() == 0 { try directory.setOwner(Self.user) }
    let environment = command.environment(inheriting: ProcessInfo.processInfo.environment)
    let exit = try await run(arguments, in: directory.path, environment: environment)
    guard exit.succeeded else { throw OrderError(output: exit.output, of: command.order) }
    return try collect(directory.path)
  }

  private func run(
    _ arguments: [String], in directory: String, environment: [String: String]
  ) async throws -> ChildCommand.Exit<String> {
    guard let program = SearchPath().find("lego") else { throw OrderError(.legoMissing) }
    let identity = geteuid() == 0 ? ["--reuid=\(Self.user)", "--regid=\(Self.user)", "--clear-groups"] : []
    // The parent-death signal is set again, because a change of user clears it.
    let confined = identity + ["--no-new-privs", "--pdeathsig", "KILL", program] + arguments
    var command = ChildCommand("sh", ["-c", #"exec setpriv "$@" 2>&1"#, "sh"] + confined)
    command.environment = environment
    command.directory = directory
    command.priority = .background
    // No timeout here, because `order` sets the deadline.
    return try await command.runUntilCancelled { output in
      var tail: [UInt8] = []
      for try await piece in output { tail = (tail + piece).suffix(Self.mostBytes) }
      return String(decoding: tail, as: UTF8.self)
    }
  }

  private func read(_ path: String) throws -> String {
    guard let file = try? FileDescriptor.open(path, .readOnly, options: [.noFollow, .nonBlocking, .closeOnExec]) else {
      throw OrderError(.other, "lego reported success, but did not write \(URL(filePath: path).lastPathComponent)")
    }
    var bytes = [UInt8](repeating: 0, count: Self.mostBytes)
    let count = try file.closeAfter { try bytes.withUnsafeMutableBytes { try file.read(into: $0) } }
    return String(decoding: bytes[..<count], as: UTF8.self)
  }
}
