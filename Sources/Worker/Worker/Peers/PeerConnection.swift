import ClusterModel
import Foundation
import NIOConcurrencyHelpers
import Sockets
import VolumeStorage

/// A TCP connection to another node, which carries frames: a 32-bit length, then that many bytes.
///
/// It never reads beyond the current frame, so its socket can be handed to rsync. Cancelling a call closes the socket.
final class PeerConnection: FrameChannel {
  static let mostFrameBytes = 32 << 20

  let socket: Socket
  /// The peer's address, for error messages.
  private let peer: String
  private let writing = NIOLock()

  init(_ socket: Socket, peer: String) {
    self.socket = socket
    self.peer = peer
    socket.set(TCP_NODELAY, level: Int32(IPPROTO_TCP), to: Int32(1))
  }

  func connect(from local: IPv4Address, to remote: RawAddress) async throws {
    try await blocking { [socket] in
      try socket.bind(to: RawAddress(local))
      try socket.connect(to: remote)
    }
  }

  func send(_ bytes: [UInt8]) async throws {
    try await blocking { [socket, writing] in
      try writing.withLock { try socket.send(UInt32(clamping: bytes.count).bigEndian.nativeBytes + bytes) }
    }
  }

  func receive(atMost limit: Int = mostFrameBytes) async throws -> [UInt8] {
    try await blocking { [socket] in
      let count = Int(UInt32(bigEndian: UInt32(nativeBytes: try socket.receive(exactly: 4)[...])))
      guard count <= limit else { throw SystemError(EMSGSIZE) }
      return try socket.receive(exactly: count)
    }
  }

  /// Runs a blocking socket call on a dedicated thread, so that a data transfer cannot delay a lease request.
  private func blocking<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value {
    do { return try await onOwnThread(work) } catch let error as SystemError {
      let reason = error.code == EAGAIN || error.code == EINPROGRESS ? "timed out" : error.description.lowercased()
      throw WarrenError(
        .unavailable,
        "the other node does not answer at \(peer) in the cluster network (\(reason)); "
          + "check 'warren node list' and its firewall")
    } catch let error as CancellationError {
      socket.shutDown()
      throw error
    }
  }
}
