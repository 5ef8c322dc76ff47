import ClusterModel
import GRPCCore
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import SwiftProtobuf

extension ExecProcess {
  var client: ContainerdClient { containers.client }

  @discardableResult
  func call<Request: Message, Response>(
    _ action: String, timeout: Duration? = .seconds(30), _ method: ContainerdClient.UnaryMethod<Request, Response>,
    _ fill: (inout Request) -> Void
  ) async throws -> Response {
    try await client.unary("\(action) in the container \(containerID)", timeout: timeout, method, fill)
  }

  /// - Returns: the command's pid on the node.
  func startPrepared() async throws -> Int32 {
    try await client.call("start the command in the container \(containerID)") { metadata, options in
      let request = Containerd_Services_Tasks_V1_StartRequest.with {
        $0.containerID = containerID
        $0.execID = execID
      }
      do {
        return Int32(clamping: try await client.tasks.start(request, metadata: metadata, options: options).pid)
      } catch let error as RPCError {
        throw ExecRefusal(error.message) ?? error as any Error
      }
    }
  }

  /// The command's pid on the node; nil when it was not started yet.
  func startedPID() async throws -> Int32? {
    let process = try await call("inspect the command", client.tasks.get) {
      $0.containerID = containerID
      $0.execID = execID
    }.process
    return process.status == .created ? nil : Int32(clamping: process.pid)
  }

  func wait() async throws -> Int32 {
    while true {
      do {
        let response = try await call("wait for the command", timeout: nil, client.tasks.wait) {
          $0.containerID = containerID
          $0.execID = execID
        }
        return Int32(truncatingIfNeeded: response.exitStatus)
      } catch let error as WarrenError where error.code == .unavailable {
        // containerd is restarting, and the command keeps running.
        try await Task.sleep(for: .milliseconds(200))
      }
    }
  }

  func resize(_ size: TerminalSize) async throws {
    try await call("resize the terminal", client.tasks.resizePty) {
      $0.containerID = containerID
      $0.execID = execID
      $0.width = size.columns
      $0.height = size.rows
    }
  }

  /// Kills the command if it is still running, and cleans up. Runs to completion even if the task is cancelled.
  func remove(hasExited: Bool = false) async {
    await Task {
      if !hasExited { try? await kill() }
      for attempt in 1...10 {
        do {
          try await deleteProcess()
          break
        } catch let error as WarrenError where error.code == .failedPrecondition {
          // SIGKILL takes a moment.
          try? await Task.sleep(for: .milliseconds(20) * attempt)
        } catch {
          break
        }
      }
      fifos.remove()
      if let ownName { containers.ownCommands.withLockedValue { _ = $0.remove("\(containerID)/\(ownName)") } }
    }.value
  }

  private func kill() async throws {
    try await call("kill the command", timeout: .seconds(5), client.tasks.kill) {
      $0.containerID = containerID
      $0.execID = execID
      $0.signal = UInt32(Signal.kill.number)
    }
  }

  private func deleteProcess() async throws {
    try await call("remove the command", timeout: .seconds(10), client.tasks.deleteProcess) {
      $0.containerID = containerID
      $0.execID = execID
    }
  }

  func reader(_ descriptor: Int32) async throws -> Reader {
    let buffers = AdaptiveRecvByteBufferAllocator(minimum: 64, initial: 4096, maximum: PipePacing.largestRead)
    return try await NIOPipeBootstrap(group: .singletonMultiThreadedEventLoopGroup)
      .channelOption(.recvAllocator, value: buffers)
      .takingOwnershipOfDescriptor(input: descriptor) { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHandler(PipePacing(of: descriptor))
          return try Reader(
            wrappingChannelSynchronously: channel,
            configuration: .init(backPressureStrategy: .init(lowWatermark: 2, highWatermark: 4)))
        }
      }
  }

  func writer(_ descriptor: Int32) async throws -> any Channel {
    try await NIOPipeBootstrap(group: .singletonMultiThreadedEventLoopGroup)
      .takingOwnershipOfDescriptor(output: descriptor) { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHandler(PipePacing(of: descriptor))
          return channel
        }
      }
  }
}
