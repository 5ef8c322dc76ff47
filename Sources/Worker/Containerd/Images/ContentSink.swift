import ClusterModel
import NIOCore
import OCI

/// Writes a download into containerd. An unfinished download has no lease, so that the next pull can resume it. The
/// caller adds the digest to a lease beforehand, which protects the finished blob.
struct ContentSink: BlobSink {
  typealias Body = @Sendable (_ offset: Int64, _ write: @escaping Write) async throws -> Void

  let content: ContentStore
  let descriptor: Descriptor
  /// The labels that the finished blob gets.
  let labels: [String: String]
  /// Serialises the writers of each blob. All downloads into this containerd share it.
  let turns: DownloadTurns

  /// - Throws: the errors of `body`, or `WarrenError(.dataLoss)` after discarding a blob that does not match its
  ///   digest.
  func append(_ body: @escaping Body) async throws {
    try await turns.enter(descriptor.digest)
    defer { turns.leave(descriptor.digest) }
    do { try await receive(body) } catch let error as WarrenError where error.code == .dataLoss {
      // The bytes kept from an earlier attempt may be the damaged ones, so retry once from the start.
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
        // Commit on the same stream: on a new one, containerd would reread the blob and block other changes meanwhile.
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
