import ClusterModel
import NIOCore
import OCI

/// Receives a download into containerd. Unfinished downloads are kept without a lease, so that also the next pull goes
/// on where this one stopped. What is finished is kept by a lease that named its digest before.
struct ContentSink: BlobSink {
  typealias Body = @Sendable (_ offset: Int64, _ write: @escaping Write) async throws -> Void

  let content: ContentStore
  let descriptor: Descriptor
  /// Those that the finished blob gets.
  let labels: [String: String]
  /// Shared by all that download into this containerd.
  let turns: DownloadTurns

  /// - Throws: also `WarrenError`, `.dataLoss` if the blob is not what its digest says; it is thrown away then.
  func append(_ body: @escaping Body) async throws {
    try await turns.enter(descriptor.digest)
    defer { turns.leave(descriptor.digest) }
    do { try await receive(body) } catch let error as WarrenError where error.code == .dataLoss {
      // The part left by an earlier attempt may have been the damaged one: once more from the start.
      try await receive(body)
    }
  }

  private func receive(_ body: @escaping Body) async throws {
    let ingest = Ingest(
      client: content.client, ref: Ingest.reference(for: descriptor), total: descriptor.size,
      expected: descriptor.digest)
    do {
      try await ingest.run { session in
        do { try await body(await session.offset) { try await session.write($0) } } catch let error as WarrenError {
          // Not containerd's, whose errors become ours further out.
          throw RegistryFailure(error: error, isTransient: false)
        }
        // On another stream containerd would read all of it again first, and change nothing else meanwhile.
        _ = try await session.commit(labels: labels)
      }
    } catch let error as WarrenError where error.code == .alreadyExists {
      try await content.label(descriptor.digest, labels)
      try await body(descriptor.size) { _ in }
    } catch let error as WarrenError where !(error.cause is ContainerdUnreachable) {
      await content.abort(ingest.ref)
      if error.code == .failedPrecondition || error.code == .invalidArgument {
        throw ContentStore.damaged(descriptor.digest, error)
      }
      throw WarrenError(error.code, error.message, cause: ContentRefused())
    }
  }
}
