import ClusterModel
import NIOCore
import OCI

/// Writes a downloaded blob into containerd. The partial data is not tied to a lease, so a later pull can resume it. To
/// protect the finished blob from garbage collection, the caller first adds its digest to a lease.
struct ContentSink: BlobSink {
  typealias Body = @Sendable (_ offset: Int64, _ write: @escaping Write) async throws -> Void

  let content: ContentStore
  let descriptor: Descriptor
  let reference: ImageReference
  /// The name of the partial blob in containerd.
  let ref: String
  /// Allows one writer per blob at a time. All downloads into the same containerd share this object.
  let turns: DownloadTurns
  /// Asks the registry whether the reference's repository has the blob.
  let isInRepository: @Sendable () async throws -> Bool

  private var labels: [String: String] { ContentOrigin.labels(of: reference) }

  /// - Throws: the errors of `body`, or `WarrenError(.dataLoss)` after discarding a blob that does not match its
  ///   digest.
  func append(_ body: @escaping Body) async throws {
    try await turns.enter(descriptor.digest)
    defer { turns.leave(descriptor.digest) }
    if try await isReusable() { return try await body(descriptor.size) { _ in } }
    do { try await receive(body) } catch let error as WarrenError where error.code == .dataLoss {
      // The damage may be in the bytes that an earlier attempt downloaded, so retry once from the start.
      try await receive(body)
    }
  }

  private func isReusable() async throws -> Bool {
    switch try await ContentOrigin(of: descriptor.digest, for: reference, in: content) {
    case .repository: true
    case .registry: try await isInRepository()
    case .elsewhere: false
    }
  }

  private func receive(_ body: @escaping Body) async throws {
    // containerd is not told which digest to expect. It would ask for no bytes if any of its namespaces had that blob.
    let ingest = Ingest(client: content.client, ref: ref, total: descriptor.size)
    let received: Digest
    do {
      received = try await ingest.run { session in
        do { try await body(await session.offset) { try await session.write($0) } } catch let error as WarrenError {
          // Wrap the download's error, so that the handlers below do not mistake it for a containerd error.
          throw RegistryFailure(error: error, isTransient: false)
        }
        // Commit on the same stream. A new stream would make containerd reread the blob, which blocks other changes.
        return try await session.commit(labels: labels)
      }
    } catch let error as WarrenError where !(error.cause is ContainerdUnreachable) {
      await content.abort(ref)
      if error.code == .failedPrecondition || error.code == .invalidArgument {
        throw ContentStore.damaged(descriptor.digest, error)
      }
      guard let existing = Ingest.existingBlob(in: error) else {
        throw WarrenError(error.code, error.message, cause: ContentRefused())
      }
      // Only the expected blob is under a lease. Any other may have been collected already, so it cannot be labelled.
      if existing == descriptor.digest { try await content.label(existing, labels) }
      received = existing
    }
    // Other bytes are stored under their own digest, and under no lease, so the next collection removes them.
    if received != descriptor.digest { throw ContentStore.damaged(descriptor.digest) }
  }
}
