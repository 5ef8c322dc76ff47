import ArgumentParser
import ClusterModel
import CommandKit
import FileCopy
import GRPCCore
import SwiftProtobuf
import UnixSignals
import WarrenAPI
import WarrenProto

/// Attaches this process's input, output and signals to a one-off task, like `docker attach`.
struct RunAttachment {
  let watch: RunWatch
  let tty: Bool
  let passesInput: Bool
  private let input = StandardInput()

  /// - Returns: the exit status of the run's process.
  func run() async throws -> Int32 {
    let raw = tty && passesInput ? RawTerminal() : nil
    defer { raw?.restore() }
    // SIGHUP is not forwarded. Unless nohup is used, it kills this client, and the disconnect stops the task.
    let signals = await UnixSignalsSequence(trapping: .sigint, .sigterm, .sigquit, .sigusr1, .sigusr2)
    do {
      return try await withCancellation(when: { await forward(signals) }) {
        try await watch.client.stream { stub in
          try await stub.attachRun(options: watch.options.streamOptions, requestProducer: send) { response in
            // Use a separate thread, because writing to a slow stdout blocks, and that must not stall the connection.
            try await BlockingExecutor.run { try await receive(response) }
          }
        }
      }
    } catch  where input.readError != nil {
      throw input.readError ?? error
    } catch let error as WarrenError where error.code == .unavailable {
      throw WarrenError(
        .unavailable,
        "the connection to \(watch.first.displayName) was lost, so it is stopped and may have done part of its work; "
          + "check that before you run it again; with --detach a run needs no connection")
    } catch let error as WarrenError where error.code == .deadlineExceeded {
      throw WarrenError(.deadlineExceeded, "\(watch.first.displayName) is stopped; it took longer than --timeout")
    }
  }

  /// Forwards signals to the task, each in its own RPC so that it is not queued behind input. The third SIGINT or
  /// SIGTERM makes this client give up, because PID 1 in a container ignores signals for which it has no handler.
  private func forward(_ signals: UnixSignalsSequence) async -> any Error {
    var interruptions = 0
    for await signal in signals {
      if signal == .sigint || signal == .sigterm { interruptions += 1 }
      if interruptions == 3 { break }
      let request = Warren_V1_SignalTaskRequest.with {
        $0.task = watch.first.id
        $0.signal = "\(signal.rawValue)"
      }
      for _ in 0..<20 {
        do {
          _ = try await watch.client.stream { try await $0.signalTask(request, options: watch.options.callOptions) }
          break
        } catch {
          // Retry, because the managers may not know yet that the task is running.
          guard (error as? WarrenError)?.code == .failedPrecondition else { break }
          try? await Task.sleep(for: .milliseconds(100))
        }
      }
    }
    return WarrenError(.cancelled, "interrupted three times; \(watch.first.displayName) is being stopped")
  }

  /// Sends the start message, and then input, window sizes and keepalives until the call ends.
  @Sendable private func send(to writer: RPCWriter<Warren_V1_ExecRequest>) async throws {
    var start = Warren_V1_ExecRequest()
    start.start.task = watch.first.id
    if tty, let size = ExecSession.terminalSize { start.start.size = size }
    try await writer.write(start)
    try await withThrowingDiscardingTaskGroup { group in
      group.addTask { try await sendInput(to: writer) }
      group.addTask {
        for await _ in await UnixSignalsSequence(trapping: .sigwinch) where tty {
          if let size = ExecSession.terminalSize { try await writer.write(.with { $0.resize = size }) }
        }
      }
      group.addTask {
        // Tells the manager that this client is still there.
        while (try? await Task.sleep(for: .seconds(10))) != nil { try await writer.write(Warren_V1_ExecRequest()) }
      }
    }
  }

  private func sendInput(to writer: RPCWriter<Warren_V1_ExecRequest>) async throws {
    if passesInput { try await input.forward { try await writer.write(ExecInput.stdin($0).wire) } }
    try await writer.write(ExecInput.stdinClosed.wire)
  }

  private func receive(_ response: StreamingClientResponse<Warren_V1_ExecResponse>) async throws -> Int32 {
    for try await message in response.messages {
      switch ExecOutput(wire: message) {
      // If standard output was closed, stop and exit with 141, as a process killed by SIGPIPE would.
      case .stdout(let bytes): do { try Terminal.show(bytes: bytes) } catch { throw ExitCode(141) }
      case .stderr(let bytes): Terminal.write(bytes: bytes, to: .error)
      case .exit(let code): return code
      case nil: break
      }
    }
    throw WarrenError(.unavailable, "the connection ended before the command did")
  }
}
