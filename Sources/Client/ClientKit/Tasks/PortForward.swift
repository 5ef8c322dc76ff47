import ClusterModel
import CommandKit
import GRPCCore
import Listeners
import NIOCore
import NIOPosix
package import WarrenAPI
import WarrenProto

/// Listens on loopback, and relays each connection to a port of a service. Each connection is one call of `Exec`, which
/// chooses a running task, so the forward outlasts an update or a failover.
package struct PortForward: Sendable {
  private typealias Connection = NIOAsyncChannel<ByteBuffer, ByteBuffer>

  private let service: String
  private let port: UInt16
  private let client: WarrenClient
  private let options: ClientSettings

  package init(service: String, port: UInt16, client: WarrenClient, options: ClientSettings) {
    self.service = service
    self.port = port
    self.client = client
    self.options = options
  }

  /// Runs until the process is interrupted.
  /// - Throws: if the port cannot be reached at the start.
  package func run(on localPort: UInt16) async throws {
    let listener = try TCPListener(host: "127.0.0.1", port: Int(localPort), for: .forward)
    try await check()
    let server = try await ServerBootstrap(group: .singletonMultiThreadedEventLoopGroup)
      .childChannelOption(.allowRemoteHalfClosure, value: true).childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
      .bind(listener.descriptor) { channel in
        channel.eventLoop.makeCompletedFuture {
          try Connection(
            wrappingChannelSynchronously: channel, configuration: .init(isOutboundHalfClosureEnabled: true))
        }
      }
    Terminal.line("Forwarding 127.0.0.1:\(listener.port) to port \(port) of \(service)")
    try await withThrowingDiscardingTaskGroup { group in
      try await server.executeThenClose { connections in
        for try await connection in connections {
          group.addTask {
            do { try await relay(connection) } catch let error as WarrenError { Terminal.warn(error.message) } catch {}
          }
        }
      }
    }
  }

  private var start: Warren_V1_ExecRequest {
    .with {
      $0.start.service = service
      $0.start.port = UInt32(port)
    }
  }

  /// Connects once, so that a wrong port or a missing permission fails the command.
  private func check() async throws {
    try await client.stream { stub in
      try await stub.exec(options: options.streamOptions) { writer in
        try await writer.write(start)
      } onResponse: { response in
        for try await _ in response.messages { return }
      }
    }
  }

  /// - Throws: `WarrenError` if the cluster's side fails. The local client may leave at any time.
  private func relay(_ connection: Connection) async throws {
    try await connection.executeThenClose { inbound, _ in
      let chunks = SerialIterator<NIOAsyncChannelInboundStream<ByteBuffer>>(inbound.makeAsyncIterator())
      let channel = connection.channel
      try await client.stream { stub in
        // `--timeout` limits the start of the forward, and not a connection.
        try await stub.exec(options: .defaults) { writer in
          try await writer.write(start)
          while let chunk = try? await chunks.next() {
            try await writer.write(.with { $0.stdin = .init(chunk.readableBytesView) })
          }
          try await writer.write(.with { $0.stdinClosed = true })
        } onResponse: { response in
          for try await message in response.messages {
            if case .exitCode? = message.output {
              try? await channel.close(mode: .output)
            } else if (try? await channel.writeAndFlush(ByteBuffer(bytes: message.stdout))) == nil {
              return
            }
          }
        }
      }
    }
  }
}
