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
  private var pending = ByteBuffer()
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
    pending.writeImmutableBuffer(chunk)
    while pending.readableBytes >= Self.messageSize { try await send(Self.messageSize) }
  }

  func flush() async throws {
    while pending.readableBytes > 0 { try await send(min(pending.readableBytes, Self.messageSize)) }
  }

  /// Completes the blob and returns its digest. containerd verifies it against `Ingest.total` and `Ingest.expected`.
  func commit(labels: [String: String]) async throws -> Digest {
    // A commit may carry the last bytes, which saves a round trip.
    let rest = take(pending.readableBytes)
    let reply = try await exchange(.commit) {
      $0.data = rest
      $0.labels = labels
    }
    return try Digest(reply.digest)
  }

  private func send(_ count: Int) async throws {
    let bytes = take(count)
    offset = try await exchange(.write) { $0.data = bytes }.offset
  }

  private func take(_ count: Int) -> Data {
    let bytes = pending.readBytes(length: count) ?? []
    pending.discardReadBytes()
    return Data(bytes)
  }

  private func exchange(
    _ action: Containerd_Services_Content_V1_WriteAction, _ fill: (inout Ingest.Request) -> Void = { _ in }
  ) async throws -> Ingest.Response {
    var request = Ingest.Request()
    request.action = action
    request.ref = ingest.ref
    request.total = ingest.total
    request.expected = ingest.expected?.description ?? ""
    request.offset = offset
    fill(&request)
    do { try await writer.write(request) } catch {
      // Prefer the reply stream's error, which says why the write failed.
      for try await _ in replies {}
      throw error
    }
    for try await reply in replies { return reply }
    throw RPCError(code: .unavailable, message: "the stream ended early")
  }
}
