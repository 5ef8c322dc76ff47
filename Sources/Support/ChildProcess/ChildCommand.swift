package import ClusterModel
import Subprocess
import SystemPackage

/// Runs a program in a session of its own (docs/design/child-processes.md).
///
/// A timeout, a cancellation or an error while reading the output kills the program's process group. Every call waits
/// for the program to end, so an abandoned program never runs alongside a later one.
package struct ChildCommand: Sendable {
  package typealias Output = any AsyncSequence<[UInt8], any Error> & Sendable
  package typealias ErrorReader = @Sendable ([UInt8]) -> Void

  package enum Input: Sendable {
    case text(String)
    case stream(ArchiveSource)
    /// An open file, which the caller remains responsible for closing.
    case descriptor(Int32)
  }

  package enum Priority: Sendable {
    /// The same priority as this process, including its protection from the OOM killer.
    case inherited
    /// Low CPU and disk priority, and the first target of the OOM killer. The program also ends when this process does.
    case background
    /// Like `background`, but with normal CPU and disk priority.
    case urgent
  }

  package struct Exit<Value: Sendable>: Sendable {
    /// The exit status; nil if a signal ended the program.
    package var status: Int32?
    package var output: Value
    /// The first 64 KiB of standard error.
    package var errors: String

    package var succeeded: Bool { status == 0 }
  }

  private static let errorLimit = 64 << 10

  private let program: String
  private let arguments: [String]
  package var input: Input?
  /// The program's environment; nil inherits this process's environment. `PATH` is always set from `searchPath`.
  package var environment: [String: String]?
  package var searchPath = SearchPath()
  package var directory: String?
  package var priority = Priority.inherited
  /// Whether the program gets SIGINT and three seconds to clean up before it is killed.
  package var needsCleanup = false
  /// The advice that the error message gives when the program is missing or does not start.
  package var remedy = "install it (see 'warren doctor')"

  package init(_ program: String, _ arguments: [String], input: Input? = nil) {
    self.program = program
    self.arguments = arguments
    self.input = input
  }

  /// Collects the standard output.
  /// - Throws: `deadlineExceeded` after the timeout, `resourceExhausted` if the output exceeds `limit` bytes, or
  ///   `failedPrecondition` if the program cannot run.
  package func text(
    timeout: Duration, clock: any Clock<Duration> = .continuous, limit: Int
  ) async throws -> Exit<String> {
    do {
      return try await run(timeout: timeout, clock: clock) { output in
        var bytes: [UInt8] = []
        for try await piece in output {
          bytes += piece
          if bytes.count > limit { throw killed(.resourceExhausted, "wrote more than \(limit >> 10) KiB") }
        }
        return String(decoding: bytes, as: UTF8.self)
      }
    } catch is DeadlineExceeded {
      throw killed(.deadlineExceeded, "did not finish within \(DurationText.format(timeout))")
    }
  }

  /// - Throws: `DeadlineExceeded`, and what `runUntilCancelled` throws.
  package func run<Value>(
    timeout: Duration, clock: any Clock<Duration> = .continuous, errors: ErrorReader? = nil,
    reading read: @escaping @Sendable (Output) async throws -> Value
  ) async throws -> Exit<Value> {
    try await withDeadline(timeout, clock: clock) { try await runUntilCancelled(errors: errors, reading: read) }
  }

  /// Runs the program without a deadline, for work whose duration depends on the amount of data, or whose caller sets
  /// its own deadline.
  /// - Parameter read: must read the standard output to its end, or throw.
  /// - Throws: errors from `read` and from the input, and `failedPrecondition` if the program cannot run.
  package func runUntilCancelled<Value>(
    errors: ErrorReader? = nil, reading read: (Output) async throws -> Value
  ) async throws -> Exit<Value> {
    func run(_ input: some InputProtocol) async throws -> Exit<Value> {
      let result = try await Subprocess.run(
        configuration(), input: input, output: .sequence, error: .sequence
      ) { child in
        async let errorText = Self.drain(child.standardError, into: errors)
        do {
          let output = try await read(child.standardOutput.map { $0.withUnsafeBytes { Array($0) } })
          // Check for cancellation, which otherwise looks like the end of the output.
          try Task.checkCancellation()
          return Exit(output: output, errors: try await errorText)
        } catch {
          // Stop the child now. Subprocess would close the pipes first, and SIGPIPE would kill it before its cleanup.
          await child.teardown(using: teardown)
          try? child.send(signal: .kill, toProcessGroup: true)
          throw error
        }
      }
      try Task.checkCancellation()
      var exit = result.closureResult
      if case .exited(let status) = result.terminationStatus { exit.status = status }
      return exit
    }

    do {
      switch input {
      case nil: return try await run(.none)
      case .text(let text): return try await run(ChildInput { try await $0(Array(text.utf8)) })
      case .stream(let source): return try await run(ChildInput(source: source))
      case .descriptor(let descriptor):
        return try await run(.fileDescriptor(FileDescriptor(rawValue: descriptor), closeAfterSpawningProcess: false))
      }
    } catch let error as SubprocessError {
      try Task.checkCancellation()
      let place = directory.map { " in \($0)" } ?? ""
      throw WarrenError(.failedPrecondition, "cannot run \(program)\(place); \(remedy)", cause: error)
    }
  }

  private var teardown: [TeardownStep] {
    let interrupt = TeardownStep.send(signal: .interrupt, allowedDurationToNextStep: .seconds(3))
    let kill = TeardownStep.send(signal: .kill, toProcessGroup: true, allowedDurationToNextStep: .zero)
    return needsCleanup ? [interrupt, kill] : [kill]
  }

  /// A chain of commands that lower the priority. Each execs the next, so the program and its children inherit it.
  private var wrapper: [String] {
    if priority == .inherited { return [] }
    let bound = ["setpriv", "--pdeathsig", needsCleanup ? "INT" : "KILL", "choom", "--adjust=1000", "--"]
    if priority == .urgent { return bound }
    // Do not use the idle scheduling classes. On a busy node they could starve a data transfer, and an application may
    // be stopped until that transfer ends.
    return bound + ["nice", "--adjustment=5", "ionice", "--ignore", "--class=best-effort", "--classdata=7"]
  }

  private func configuration() throws -> Configuration {
    let words = wrapper + [program] + arguments
    // Search `PATH` here. Subprocess would try to spawn from each directory, which often takes longer than the program.
    guard let path = searchPath.find(words[0]) else {
      throw WarrenError(.failedPrecondition, "\(words[0]) is not installed; \(remedy)")
    }
    var variables: [Environment.Key: String] = [:]
    for (name, value) in environment ?? [:] { variables[Environment.Key(stringLiteral: name)] = value }
    variables["PATH"] = searchPath.text
    var platform = PlatformOptions()
    platform.createSession = true
    platform.teardownSequence = teardown
    return Configuration(
      executable: .path(FilePath(path)),
      arguments: Arguments(executablePathOverride: words[0], remainingValues: Array(words.dropFirst())),
      environment: environment == nil ? .inherit.updating(variables) : .custom(variables),
      workingDirectory: directory.map { FilePath($0) }, platformOptions: platform)
  }

  private func killed(_ code: WarrenError.Code, _ problem: String) -> WarrenError {
    // Without the arguments, because viewers can read many errors.
    WarrenError(code, "\(program) \(problem) and was killed; check that it works on this machine")
  }

  /// Reads the stream to its end, and returns its first `errorLimit` bytes.
  private static func drain(_ stream: SubprocessOutputSequence, into reader: ErrorReader?) async throws -> String {
    var start: [UInt8] = []
    for try await buffer in stream {
      let piece = buffer.withUnsafeBytes { Array($0) }
      start += piece.prefix(errorLimit - start.count)
      reader?(piece)
    }
    return String(decoding: start, as: UTF8.self)
  }
}
