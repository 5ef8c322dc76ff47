import AsyncAlgorithms
import ClusterModel
import FoundationEssentials
import GRPCCore
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import OCI
import SwiftProtobuf

/// A command in a container, from its start to its removal.
struct ExecProcess: Sendable {
  typealias Reader = NIOAsyncChannel<ByteBuffer, Never>

  struct Streams: Sendable {
    var stdin: any Channel
    var stdout: Reader
    /// Nil with a terminal, which has one stream only.
    var stderr: Reader?
    /// The command's pid on the node. The runtime calls setsid(2), so this is also the id of its process group.
    var pid: Int32 = 0

    func close() { for channel in [stdin, stdout.channel, stderr?.channel] { channel?.close(promise: nil) } }
  }

  let containers: Containers
  let containerID: String
  let execID: String
  let hasTerminal: Bool
  /// The name of one of Warren's own commands; nil for a user's.
  let ownName: String?
  let fifos: ExecFIFOs

  /// How long to keep reading after the command exits, since its background processes may keep the output open.
  private static let drainLimit = Duration.seconds(2)
  /// An upper bound on the chunks of output that pipes and channels can buffer.
  private static let mostLeft = 64

  func openStreams() async throws -> Streams {
    Streams(
      stdin: try await writer(fifos.openForWriting()), stdout: try await reader(fifos.openForReading(fifos.stdout)),
      stderr: fifos.hasErrorStream ? try await reader(fifos.openForReading(fifos.stderr)) : nil)
  }

  func start(_ process: RuntimeSpec.Process, size: TerminalSize?) async throws -> Streams {
    var streams = try await openStreams()
    do {
      streams.pid = try await start(process)
    } catch {
      // The command did not start, so nothing else will close the streams.
      streams.close()
      throw error
    }
    if hasTerminal, let size { try? await resize(size) }
    return streams
  }

  private func start(_ process: RuntimeSpec.Process) async throws -> Int32 {
    let spec = try Google_Protobuf_Any.with {
      $0.typeURL = SpecType.process
      $0.value = try JSONEncoder().encode(process)
    }
    try await call("prepare the command", client.tasks.exec) {
      $0.containerID = containerID
      $0.execID = execID
      $0.stdin = fifos.stdin
      $0.stdout = fifos.stdout
      $0.stderr = fifos.stderr
      $0.terminal = hasTerminal
      $0.spec = spec
    }
    do {
      return try await startPrepared()
    } catch let error as WarrenError where error.code == .unavailable {
      // containerd went down during the call, so check whether the shim started the command. Never retry: a second
      // start after a failed start panics the shim, which ends the container (`execProcess.start` in containerd's
      // pkg/process/exec.go closes a channel twice).
      guard let pid = try await startedPID() else { throw error }
      return pid
    }
  }

  func run(_ streams: Streams, input: AsyncStream<ExecInput>) -> AsyncThrowingStream<ExecOutput, any Error> {
    let outputs = Outputs()
    let command = Task {
      do {
        let code = try await withTaskCancellationHandler {
          try await copy(streams, input: input, to: outputs)
        } onCancel: {
          streams.stdin.close(promise: nil)
        }
        await remove(hasExited: true)
        await outputs.send(.exit(code))
        outputs.finish()
      } catch {
        if ownName == nil { await remove(hasExited: true) } else { await abort(streams.pid) }
        outputs.fail(error)
      }
    }
    let reader = Reading(outputs) {
      guard ownName == nil else { return command.cancel() }
      // A user's command is never killed. Its children would become orphans of process 1, and PostgreSQL takes an
      // orphan that died by a signal for a crashed server process.
      outputs.finish()
      if streams.stdin.isActive { Task { try? await closeInput(streams) } }
    }
    return AsyncThrowingStream { try await reader.next() }
  }

  /// Treats a command of an earlier daemon as one whose reader has left. Its output would otherwise block it for ever.
  func abandon() async {
    guard let pid = try? await startedPID(), var streams = try? await openStreams() else {
      return await remove(hasExited: true)
    }
    streams.pid = pid
    _ = run(streams, input: AsyncStream { $0.finish() })
  }

  func abort(_ pid: Int32) async {
    // Wait for a thaw: a frozen process neither dies nor reaps children. Use a new task, as this task may be cancelled.
    await Task { try? await containers.freezer.whileThawed(containerID) {} }.value
    // containerd signals only the command itself, not its descendants.
    let cgroups = ContainerCgroups(namespace: containers.client.namespace)
    await ProcessTree { [containerID] in cgroups.contains($0, in: containerID) }.end(pid)
    await remove()
  }

  /// An unbuffered channel: a command whose output is not read blocks, as it would on a slow terminal.
  typealias Outputs = AsyncThrowingChannel<ExecOutput, any Error>

  /// The reader's handle on the output. Releasing the handle says that the reader has left.
  final class Reading: Sendable {
    private let outputs: Outputs
    private let onLeave: @Sendable () -> Void

    init(_ outputs: Outputs, onLeave: @escaping @Sendable () -> Void) {
      self.outputs = outputs
      self.onLeave = onLeave
    }

    deinit { onLeave() }

    func next() async throws -> ExecOutput? {
      var iterator = outputs.makeAsyncIterator()
      return try await iterator.next()
    }
  }

  private func copy(_ streams: Streams, input: AsyncStream<ExecInput>, to outputs: Outputs) async throws -> Int32 {
    let flow = NIOLockedValueBox((untaken: 0, taken: 0))
    let send = { @Sendable (output: ExecOutput) in
      flow.withLockedValue { $0.untaken += 1 }
      await outputs.send(output)
      flow.withLockedValue { $0 = ($0.untaken - 1, $0.taken + 1) }
    }
    return try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await feed(input, to: streams) }
      async let code = wait()
      async let drained: Void = withThrowingTaskGroup(of: Void.self) { readers in
        readers.addTask { try await read(streams.stdout) { await send(.stdout($0)) } }
        if let stderr = streams.stderr { readers.addTask { try await read(stderr) { await send(.stderr($0)) } } }
        try await readers.waitForAll()
      }
      let result = try await code
      group.cancelAll()
      // The command has ended, so a pending write to its stdin would wait for ever.
      streams.stdin.close(promise: nil)
      if execID == Containers.dumpID, result == 0 {
        // Read a dump's output to the end, with no time limit. A truncated dump must not be reported as complete.
        try await drained
        return result
      }
      let limit = Task {
        // Extend the time limit while a slow reader is still consuming output that the command wrote before it ended.
        let before = flow.withLockedValue { $0.taken }
        repeat {
          try await Task.sleep(for: Self.drainLimit)
        } while flow.withLockedValue { $0.untaken > 0 && $0.taken < before + Self.mostLeft }
        for channel in [streams.stdout.channel, streams.stderr?.channel] { try? await channel?.close() }
      }
      try? await drained
      limit.cancel()
      return result
    }
  }

  private func feed(_ input: AsyncStream<ExecInput>, to streams: Streams) async throws {
    events: for await event in input {
      switch event {
      // Wait until the bytes are in the pipe, because closing stdin would drop any that are still buffered.
      case .stdin(let bytes): try? await streams.stdin.writeAndFlush(ByteBuffer(bytes: bytes))
      case .resize(let size): try? await resize(size)
      case .stdinClosed: break events
      }
    }
    // A cancellation means that the command has ended, so containerd need not close its input.
    try Task.checkCancellation()
    try await closeInput(streams)
    for await case .resize(let size) in input { try? await resize(size) }
  }

  /// With a terminal, containerd then hangs it up.
  func closeInput(_ streams: Streams) async throws {
    try? await streams.stdin.close()
    // A hangup kills a shell together with its children. Only their parent is told when they end, so this polls.
    while hasTerminal, ProcessTree.wouldOrphanToPostgres(streams.pid) { try await Task.sleep(for: .seconds(1)) }
    try await call("close the command's input", client.tasks.closeIO) {
      $0.containerID = containerID
      $0.execID = execID
      $0.stdin = true
    }
  }

  func read(_ channel: Reader, _ handle: @Sendable ([UInt8]) async -> Void) async throws {
    try await channel.executeThenClose { inbound, _ in
      for try await buffer in inbound { await handle(Array(buffer: buffer)) }
    }
  }
}
