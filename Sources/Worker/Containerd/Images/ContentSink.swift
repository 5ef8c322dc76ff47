import ClusterModel
import NIOCore
import OCI

/// Writes a downloaded blob into containerd. The partial data is not tied to a lease, so a later pull can resume it. To
/// protect the finished blob from garbage collection, the caller first adds its digest to a lease.
struct ContentSink: BlobSink {
  typealias Body = @Sendable (_ offset: Int64, _ write: @escaping Write) async throws -> Void

  let content: ContentStore
  let descriptor: Descriptor
  let labels: [String: String]
  /// Allows one writer per blob at a time. All downloads into the same containerd share this object.
  let turns: DownloadTurns

  /// - Throws: the errors of `body`, or `WarrenError(.dataLoss)` after discarding a blob that does not match its
  ///   digest.
  func append(_ body: @escaping Body) async throws {
    try await turns.enter(descriptor.digest)
    defer { turns.leave(descriptor.digest) }
    do { try await receive(body) } catch let error as WarrenError where error.code == .dataLoss {
      // The damage may be in the bytes that an earlier attempt downloaded, so retry once from the start.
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
          // Wrap the download's error, so that the handlers below do not mistake it for a containerd error.
          throw RegistryFailure(error: error, isTransient: false)
        }
        // Commit on the same stream. A new stream would make containerd reread the blob, which blocks other changes.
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
