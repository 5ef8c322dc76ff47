import AsyncHTTPClient
import ClusterModel
import NIOConcurrencyHelpers
package import NIOCore
import NIOHTTP1
package import OCI
import RegistryHosts

/// The destination of a download. It keeps the bytes of a failed attempt, and checks the digest at the end.
package protocol BlobSink: Sendable {
  typealias Write = @Sendable (ByteBuffer) async throws -> Void

  /// Opens the destination, and calls `body` with the number of bytes already stored and a function to append more.
  /// Transient errors from `body` are rethrown unchanged.
  func append(_ body: @escaping @Sendable (_ offset: Int64, _ write: @escaping Write) async throws -> Void) async throws
}

extension RegistryClient {
  /// Downloads a blob into `sink`, and resumes after each transient failure.
  /// - Parameter progress: called with the number of bytes stored so far.
  /// - Throws: `WarrenError` with the registry's message; `.dataLoss` if the registry sends more than
  ///   `descriptor.size`.
  package func download(
    _ descriptor: Descriptor, of reference: ImageReference, into sink: some BlobSink,
    progress: @escaping @Sendable (Int64) -> Void = { _ in }
  ) async throws {
    let reached = NIOLockedValueBox<Int64>(0)
    try await retrying(progress: { reached.withLockedValue { $0 } }) {
      try await sink.append { offset, write in
        reached.withLockedValue { $0 = offset }
        progress(offset)
        guard offset < descriptor.size else { return }
        try await fetch(descriptor, of: reference, from: offset) { chunk in
          try await write(chunk)
          progress(
            reached.withLockedValue {
              $0 += Int64(chunk.readableBytes); return $0
            })
        }
      }
    }
  }

  /// Whether the registry confirms that the reference's repository has the blob. False if it gives no answer.
  func has(_ blob: Descriptor, in reference: ImageReference) async throws -> Bool {
    do {
      return try await get(
        "blobs/\(blob.digest)", of: reference.repository, subject: "blob \(blob.digest) of \(reference)",
        capability: .pull, headers: [:], method: .HEAD
      ) { _, _ in true }
    } catch is RegistryFailure { return false }
  }

  private func fetch(
    _ descriptor: Descriptor, of reference: ImageReference, from offset: Int64, _ write: BlobSink.Write
  ) async throws {
    let subject = "blob \(descriptor.digest) of \(reference)"
    let headers = offset == 0 ? HTTPHeaders() : HTTPHeaders([("Range", "bytes=\(offset)-")])
    try await get(
      "blobs/\(descriptor.digest)", of: reference.repository, subject: subject, capability: .pull, headers: headers
    ) {
      response, endpoint in
      // A server that ignores or refuses Range sends the whole blob, so skip the bytes that are already stored.
      var skip = response.status == .partialContent ? 0 : Int(offset)
      var remaining = descriptor.size - offset
      var isPartial = false
      var chunks = response.body.makeAsyncIterator()
      while let chunk = try await Self.next(&chunks, of: subject, endpoint, isPartial: isPartial) {
        var chunk = chunk
        let skipped = min(skip, chunk.readableBytes)
        chunk.moveReaderIndex(forwardBy: skipped)
        skip -= skipped
        guard chunk.readableBytes <= remaining else { throw wrongSize(subject, endpoint, "more", isPartial: isPartial) }
        remaining -= Int64(chunk.readableBytes)
        if chunk.readableBytes > 0 {
          isPartial = true
          try await write(chunk)
        }
      }
      guard remaining == 0 else { throw wrongSize(subject, endpoint, "less", isTransient: true, isPartial: isPartial) }
    }
  }

  private static func next(
    _ chunks: inout HTTPClientResponse.Body.AsyncIterator, of subject: String, _ endpoint: RegistryEndpoint,
    isPartial: Bool
  ) async throws -> ByteBuffer? {
    do { return try await chunks.next() } catch {
      try Task.checkCancellation()
      var failure = RegistryFailure.truncated(subject, from: "the registry \(endpoint.authority)", error)
      failure.isPartial = isPartial
      throw failure
    }
  }

  private func wrongSize(
    _ subject: String, _ endpoint: RegistryEndpoint, _ word: String, isTransient: Bool = false, isPartial: Bool
  ) -> RegistryFailure {
    RegistryFailure(
      error: WarrenError(
        .dataLoss,
        "the registry \(endpoint.authority) sent \(word) than the size of \(subject): try again, or report it to its operator."
      ),
      isTransient: isTransient, isPartial: isPartial)
  }
}
