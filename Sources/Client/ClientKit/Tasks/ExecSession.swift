import ClusterModel
import CommandKit
import FileCopy
import GRPCCore
import SwiftProtobuf
import UnixSignals
package import WarrenAPI
import WarrenProto

/// A command in a running container, connected to this process's standard streams.
package struct ExecSession: Sendable {
  var service: String
  var command: [String]
  package var choice = TaskChoice.any
  /// The id of a task that is known to belong to the service. It is used instead of `choice`, which needs two calls.
  package var taskID: String?
  package var env: [String] = []
  package var user = ""
  package var workdir = ""
  package var tty = false
  package var passesInput = false
  package var detaches = false

  package init(service: String, command: [String]) {
    self.service = service
    self.command = command
  }

  /// - Returns: the command's exit code.
  package func run(client: WarrenClient, options: ClientSettings) async throws -> Int32 {
    let task = choice == .any ? nil : try await choice.tasks(of: service, client: client, options: options).first
    let start = start(in: taskID ?? task?.id)
    let raw = tty && passesInput ? RawTerminal() : nil
    defer { raw?.restore() }
    let input = StandardInput()
    do {
      let code = try await client.stream { stub in
        try await stub.exec(options: options.streamOptions) { writer in
          try await writer.write(.with { $0.start = start })
          try await send(input, to: writer)
        } onResponse: { response in
          // Use a separate thread, because writing to a slow stdout blocks, and that must not stall the connection.
          try await BlockingExecutor.run { try await Self.receive(response) }
        }
      }
      if let error = input.readError { throw error }
      return code
    } catch { throw input.readError ?? error }
  }

  private func start(in task: String?) -> Warren_V1_ExecStart {
    var start = Warren_V1_ExecStart()
    if let task { start.task = task } else { start.service = service }
    start.command = command
    start.env = env
    start.user = user
    start.workingDirectory = workdir
    start.tty = tty
    start.detach = detaches
    if tty, let size = Self.terminalSize { start.size = size }
    return start
  }

  static var terminalSize: Warren_V1_TerminalSize? {
    Terminal.size(of: .output).map { TerminalSize(columns: UInt32($0.columns), rows: UInt32($0.rows)).wire }
  }

  /// Sends standard input and changes of the window size to the command.
  private func send(_ input: StandardInput, to writer: RPCWriter<Warren_V1_ExecRequest>) async throws {
    try await withThrowingDiscardingTaskGroup { group in
      if tty {
        group.addTask {
          for await _ in await UnixSignalsSequence(trapping: .sigwinch) {
            if let size = Self.terminalSize { try await writer.write(.with { $0.resize = size }) }
          }
        }
      }
      if passesInput { try await input.forward { bytes in try await writer.write(.with { $0.stdin = .init(bytes) }) } }
      try await writer.write(.with { $0.stdinClosed = true })
    }
  }

  private static func receive(_ response: StreamingClientResponse<Warren_V1_ExecResponse>) async throws -> Int32 {
    for try await message in response.messages {
      switch message.output {
      case .stdout(let bytes): try Terminal.show(bytes: Array(bytes))
      case .stderr(let bytes): Terminal.write(bytes: Array(bytes), to: .error)
      case .exitCode(let code): return code
      case nil: break
      }
    }
    throw WarrenError(.unavailable, "the connection ended before the command did; it may still run in the container")
  }
}
