import AsyncAlgorithms
package import ClusterModel
import LogFiles
import NIOConcurrencyHelpers
import NIOCore
import SwiftProtobuf

/// A container's first process, with its input and output connected to one client instead of the log driver.
///
/// The pipes are opened first, and the process starts only after the client has attached, so no output is lost.
package final class AttachedProcess: Sendable {
  private typealias Outputs = ExecProcess.Outputs

  /// The first process, which containerd addresses by an empty exec id.
  private let process: ExecProcess
  private let streams: ExecProcess.Streams
  private let stopGrace: Duration
  private let log: OutputLog?
  /// Whether a client, or `close`, has claimed the streams.
  private let isTaken = NIOLockedValueBox(false)
  private let attached = AsyncStream<Never>.makeStream()
  private let delivered = AsyncStream<Never>.makeStream()

  /// Creates the container.
  /// - Parameter isLogged: whether the output is also written to `recipe.logDirectory`.
  package init(_ recipe: ContainerRecipe, isLogged: Bool, in containers: Containers) async throws {
    let prepared = try await containers.prepare(recipe)
    let fifos = try ExecFIFOs(
      directory: "\(containers.configuration.runDirectory)/exec/\(recipe.id)", hasErrorStream: !prepared.hasTerminal)
    let process = ExecProcess(
      containers: containers, containerID: recipe.id, execID: "", hasTerminal: prepared.hasTerminal,
      ownName: nil, fifos: fifos)
    streams = try await process.openStreams()
    self.process = process
    stopGrace = recipe.spec.stopGrace
    let limits = containers.logLimits(of: recipe)
    log = isLogged ? OutputLog(directory: recipe.logDirectory, limits: limits) : nil
    do { try await containers.createTask(prepared, fifos: fifos) } catch {
      close()
      throw error
    }
  }

  /// - Returns: the output, with `.exit` last. Dropping the stream early stops the container.
  /// - Throws: `failedPrecondition` for a second client.
  package func attach(
    size: TerminalSize?, input: AsyncStream<ExecInput>
  ) async throws -> AsyncThrowingStream<ExecOutput, any Error> {
    guard take() else {
      throw WarrenError(.failedPrecondition, "the container \(process.containerID) has had its client; start a new run")
    }
    if process.hasTerminal, let size { try? await process.resize(size) }
    let outputs = Outputs()
    // Copy until the container ends, even if the client disconnects.
    Task { await copy(input, to: outputs) }
    attached.continuation.finish()
    let client = ExecProcess.Reading(outputs) {
      outputs.finish()
      Task { await self.stop() }
    }
    return AsyncThrowingStream { try await client.next() }
  }

  package func waitForClient() async throws {
    for await _ in attached.stream {}
    try Task.checkCancellation()
  }

  /// Waits until the client has received all output. Call this first, as removing the container drops unread output.
  package func waitForDelivery() async { for await _ in delivered.stream {} }

  /// Releases the pipes and the log. Call it when the container is gone.
  package func close() {
    process.fifos.remove()
    guard take() else { return }
    streams.close()
    log?.close()
  }

  private func take() -> Bool { isTaken.withLockedValue { !exchange(&$0, with: true) } }

  private func copy(_ input: AsyncStream<ExecInput>, to outputs: Outputs) async {
    let feeding = Task { await feed(input) }
    async let exit = process.containers.wait(process.containerID)
    async let errors: Void = read(streams.stderr, as: .stderr, to: outputs)
    await read(streams.stdout, as: .stdout, to: outputs)
    await errors
    log?.close()
    do {
      await outputs.send(.exit(try await exit.code))
      outputs.finish()
    } catch {
      outputs.fail(error)
    }
    feeding.cancel()
    streams.stdin.close(promise: nil)
    delivered.continuation.finish()
  }

  /// Forwards the client's input. If the client disconnects, stdin stays open, so that the process does not mistake
  /// partial input for a complete file.
  private func feed(_ input: AsyncStream<ExecInput>) async {
    for await event in input {
      switch event {
      case .stdin(let bytes): try? await streams.stdin.writeAndFlush(ByteBuffer(bytes: bytes))
      case .resize(let size): try? await process.resize(size)
      // With a terminal, leave stdin open: closing it would make containerd close the terminal's output too.
      case .stdinClosed: if !process.hasTerminal { try? await process.closeInput(streams) }
      }
    }
  }

  private func read(_ channel: ExecProcess.Reader?, as stream: LogLine.Stream, to outputs: Outputs) async {
    guard let channel else { return }
    try? await process.read(channel) { bytes in
      log?.append(bytes, to: stream)
      await outputs.send(stream == .stdout ? .stdout(bytes) : .stderr(bytes))
    }
  }

  /// Stops the container if it still runs, and retries while containerd is unavailable.
  private func stop() async {
    while true {
      do {
        _ = try await process.containers.stop(process.containerID, grace: stopGrace)
        return
      } catch {
        guard (error as? WarrenError)?.code == .unavailable else { return }
        try? await Task.sleep(for: .seconds(1))
      }
    }
  }
}
