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
    private let documents = NIOLockedValueBox<[Digest: FetchedManifest]>([:])

    fileprivate subscript(digest: Digest) -> FetchedManifest? { documents.withLockedValue { $0[digest] } }

    fileprivate func adding(_ document: FetchedManifest) -> FetchedManifest {
      documents.withLockedValue { documents in
        if documents.values.reduce(0, { $0 + $1.bytes.count }) > Self.mostBytes { documents = [:] }
        documents[document.descriptor.digest] = document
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
    return cache.adding(try await client.resolve(reference)).descriptor.digest
  }

  /// The document that the reference points to now. The registry is asked even if the reference has a digest, so that
  /// it confirms the name and the login.
  func resolve(_ reference: ImageReference) async throws -> FetchedManifest {
    try await document(try await digest(of: reference), of: reference)
  }

  func document(_ digest: Digest, of reference: ImageReference) async throws -> FetchedManifest {
    if let cached = cache[digest] { return cached }
    if try await content.size(of: digest) != nil,
      let bytes = try await unlessMissing({ try await content.read(digest) })
    {
      return try FetchedManifest(bytes, contentType: nil, subject: "manifest \(digest) of \(reference)")
    }
    return cache.adding(try await client.manifest(digest, of: reference))
  }
}
