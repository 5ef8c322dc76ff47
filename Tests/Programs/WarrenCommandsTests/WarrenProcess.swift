import Foundation
import TestKit
import Testing
import WorkerTestKit

/// Runs the built `warren` binary, which lies beside the test bundle.
struct WarrenProcess {
  struct Result {
    let code: Int32
    let output: String
    let errors: String
  }

  static var binary: URL {
    get throws {
      let path = BuiltProgram.path("warren")
      try #require(FileManager.default.isExecutableFile(atPath: path), "the warren binary is not built")
      return URL(fileURLWithPath: path)
    }
  }

  static func start(_ arguments: [String], environment: [String: String] = [:]) throws -> ChildProcess {
    try ChildProcess(
      binary.path, arguments, environment: ["PATH": "/usr/sbin:/usr/bin:/sbin:/bin"].merging(environment) { $1 })
  }

  static func run(_ arguments: [String], environment: [String: String] = [:]) async throws -> Result {
    let process = try start(arguments, environment: environment)
    async let output = onOwnThread { process.output.readToEnd() }
    async let errors = onOwnThread { process.errors.readToEnd() }
    let (out, err) = try await (output, errors)
    return Result(code: process.wait().status, output: out, errors: err)
  }
}

/// A manager without containers on a data directory and socket of its own.
final class ManagerProcess {
  /// The daemon exited before it served.
  struct StartFailure: Error {
    let code: Int32
    let log: String
  }

  let directory: String
  var socket: String { directory + "/s" }
  let apiAddress = "127.0.0.1:\(unusedPort())"
  let raftAddress = "127.0.0.1:\(unusedPort())"
  private(set) var process: ChildProcess
  private(set) var greeting: String

  /// Returns once the daemon says that it serves.
  init(
    _ verb: [String] = ["cluster", "init", "--manager-only", "--node-id", "n1", "--metrics-addr", "off"],
    directory: String? = nil,
    environment: [String: String] = [:]
  ) async throws {
    let directory = try directory ?? temporaryDirectory()
    self.directory = directory
    (process, greeting) = try await Self.launch(
      verb + ["--api-addr", apiAddress, "--bind-addr", raftAddress], directory, environment)
  }

  private static func launch(_ verb: [String], _ directory: String, _ environment: [String: String] = [:]) async throws
    -> (ChildProcess, String)
  {
    let process = try WarrenProcess.start(verb + place(directory), environment: environment)
    let greeting = try await onOwnThread {
      var text = ""
      while !text.contains("Next steps"), case let bytes = process.output.read(), !bytes.isEmpty {
        text += String(decoding: bytes, as: UTF8.self)
      }
      return text
    }
    // The tests that follow would index the empty output of commands that reach no daemon.
    if greeting.isEmpty {
      let log = try await onOwnThread { process.errors.readToEnd() }
      throw StartFailure(code: process.wait().status, log: log)
    }
    return (process, greeting)
  }

  private static func place(_ directory: String) -> [String] {
    ["--data-dir", directory + "/data", "--socket", directory + "/s"]
  }

  func run(_ arguments: String...) async throws -> WarrenProcess.Result {
    try await WarrenProcess.run(arguments, environment: ["WARREN_SOCKET": socket])
  }

  /// Stops the daemon with a signal, and returns its exit code and log.
  func stop(_ signal: Int32 = SIGTERM) -> (code: Int32, log: String) {
    process.send(signal)
    return end()
  }

  /// Waits until the daemon exits, and returns its exit code and log.
  func end() -> (code: Int32, log: String) {
    let log = process.errors.readToEnd()
    return (process.wait().status, log)
  }

  func restart(_ verb: [String]) async throws { (process, greeting) = try await Self.launch(verb, directory) }

  /// Restarts the daemon without waiting until it serves, for a start that is expected to fail.
  func relaunch(_ verb: [String]) throws {
    greeting = ""
    process = try WarrenProcess.start(verb + Self.place(directory))
  }

  deinit {
    if process.isRunning { _ = stop(SIGKILL) }
    try? FileManager.default.removeItem(atPath: directory)
  }
}

func unusedPort() -> Int { TemporaryPorts.next() }
