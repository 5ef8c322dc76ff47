import ClusterModel
import NIOConcurrencyHelpers
import OCI

/// Reads manifests and indexes, and downloads only those that this node does not have. Docker Hub counts each GET of a
/// manifest against an allowance, and no HEAD: https://docs.docker.com/docker-hub/usage/pulls/
struct ManifestSource: Sendable {
  /// The recently downloaded documents. containerd does not have those that were only looked up, or whose image could
  /// not be stored.
  final class Cache: Sendable {
    private static let mostBytes = 1 << 20
    private let documents = NIOLockedValueBox<[String: FetchedManifest]>([:])

    fileprivate subscript(digest: Digest, registry: String) -> FetchedManifest? {
      documents.withLockedValue { $0["\(registry)@\(digest)"] }
    }

    fileprivate func adding(_ document: FetchedManifest, from registry: String) -> FetchedManifest {
      documents.withLockedValue { documents in
        if documents.values.reduce(0, { $0 + $1.bytes.count }) > Self.mostBytes { documents = [:] }
        documents["\(registry)@\(document.descriptor.digest)"] = document
      }
      return document
    }
  }

  let client: RegistryClient
  let content: ContentStore
  let cache: Cache

  /// The digest that the reference has in the registry now.
  func digest(of reference: ImageReference) async throws -> Digest {
    if let digest = try await client.digest(of: reference) { return digest }
    return cache.adding(try await client.resolve(reference), from: reference.registry).descriptor.digest
  }

  /// The document that the reference points to now. The registry is asked even if the reference has a digest, so that
  /// it confirms the name and the login.
  func resolve(_ reference: ImageReference) async throws -> FetchedManifest {
    try await document(try await digest(of: reference), of: reference)
  }

  /// The document, from this node if the reference's registry has supplied it before. See `ContentOrigin`.
  func document(_ digest: Digest, of reference: ImageReference) async throws -> FetchedManifest {
    if let cached = cache[digest, reference.registry] { return cached }
    if try await ContentOrigin(of: digest, for: reference, in: content) != .elsewhere,
      let stored = try await stored(digest, of: reference)
    {
      return stored
    }
    return cache.adding(try await client.manifest(digest, of: reference), from: reference.registry)
  }

  /// The document as this node has it, wherever it came from. It is for comparisons, and no pull may use it.
  func stored(_ digest: Digest, of reference: ImageReference) async throws -> FetchedManifest? {
    try await unlessMissing { try await content.read(digest) }.map {
      try FetchedManifest($0, contentType: nil, subject: "manifest \(digest) of \(reference)")
    }
  }
}
