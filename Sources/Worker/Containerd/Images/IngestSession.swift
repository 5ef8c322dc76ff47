import ClusterModel
import FoundationEssentials
import GRPCCore
import NIOCore
import OCI

/// An open `Write` stream. It waits for the reply to each message, so it never sends faster than containerd can write.
actor IngestSession {
  /// The size of a message: large enough that replies add little overhead, and far below containerd's 16 MiB limit.
  private static let messageSize = 1 << 20

  private let ingest: Ingest
  private let writer: RPCWriter<Ingest.Request>
  private let replies: AsyncThrowingStream<Ingest.Response, any Error>
  /// The bytes of the next message.
  private var pending = Data()
  private var room: Int { Self.messageSize - pending.count }
  private var bytesToSkip: Int64 = 0
  /// The number of bytes that containerd has confirmed.
  private(set) var offset: Int64 = 0

  init(ingest: Ingest, writer: RPCWriter<Ingest.Request>, replies: AsyncThrowingStream<Ingest.Response, any Error>) {
    self.ingest = ingest
    self.writer = writer
    self.replies = replies
  }

  func open() async throws {
    offset = try await exchange(.stat).offset
    bytesToSkip = offset
  }

  /// Writes the next chunk of a source that starts at the blob's first byte, skipping the bytes that containerd already
  /// has. If another containerd namespace, such as Docker's `moby`, has the blob, every byte is skipped.
  func writeSkippingStored(_ chunk: ByteBuffer) async throws {
    var rest = chunk
    let skipped = min(bytesToSkip, Int64(rest.readableBytes))
    bytesToSkip -= skipped
    rest.moveReaderIndex(forwardBy: Int(skipped))
    try await write(rest)
  }

  /// Writes from a source that starts at `offset`.
  func write(_ chunk: ByteBuffer) async throws {
    var rest = chunk
    while rest.readableBytes > 0, let part = rest.readSlice(length: min(rest.readableBytes, room)) {
      part.withUnsafeReadableBytes { pending.append(contentsOf: $0) }
      if room == 0 { try await flush() }
    }
  }

  func flush() async throws {
    if !pending.isEmpty { offset = try await exchange(.write).offset }
  }

  /// Completes the blob and returns its digest. containerd verifies it against `Ingest.total` and `Ingest.expected`.
  func commit(labels: [String: String]) async throws -> Digest {
    try Digest(await exchange(.commit, labels: labels).digest)
  }

  /// Sends one message with the pending bytes. A commit may carry bytes too, which saves a round trip.
  private func exchange(
    _ action: Containerd_Services_Content_V1_WriteAction, labels: [String: String] = [:]
  ) async throws -> Ingest.Response {
    var request = Ingest.Request()
    request.action = action
    request.ref = ingest.ref
    request.total = ingest.total
    request.expected = ingest.expected?.description ?? ""
    request.offset = offset
    request.labels = labels
    swap(&request.data, &pending)
    do { try await writer.write(request) } catch {
      // Prefer the reply stream's error, which says why the write failed.
      for try await _ in replies {}
      throw error
    }
    for try await reply in replies { return reply }
    throw RPCError(code: .unavailable, message: "the stream ended early")
  }
}
