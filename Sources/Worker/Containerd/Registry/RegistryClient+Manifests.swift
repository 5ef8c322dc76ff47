import AsyncHTTPClient
import ClusterModel
import FoundationEssentials
import ImageArchives
import NIOCore
import NIOHTTP1
package import OCI

/// A manifest or an index, exactly as the registry sent it. Its digest has been verified.
package struct FetchedManifest: Sendable {
  package var descriptor: Descriptor
  package var bytes: [UInt8]
}

extension RegistryClient {
  /// The size limit of a manifest, which is the same limit that registries apply.
  package static let maximumManifest = 4 << 20

  private static var manifestHeaders: HTTPHeaders {
    let types = [MediaType.ociIndex, MediaType.ociManifest, MediaType.dockerIndex, MediaType.dockerManifest]
    return ["Accept": types.joined(separator: ", ")]
  }

  /// Gets a reference's digest with HEAD, which Docker Hub does not count as a pull. A registry that refuses HEAD, or
  /// names no digest, is asked with GET.
  package func digest(of reference: ImageReference) async throws -> Digest {
    let digest: Digest? = try await retrying {
      do {
        return try await get(
          "manifests/\(reference.identifier)", of: reference.repository, subject: "image \(reference)",
          capability: .resolve, headers: Self.manifestHeaders, method: .HEAD
        ) { response, _ in try? Digest(response.headers.first(name: "Docker-Content-Digest") ?? "") }
      } catch let failure as RegistryFailure where !failure.isTransient && !failure.isUnanswered { return nil }
    }
    if let digest { return digest }
    return try await resolve(reference).descriptor.digest
  }

  /// Fetches the manifest or index that a reference currently points to.
  package func resolve(_ reference: ImageReference) async throws -> FetchedManifest {
    try await manifest(
      reference.identifier, of: reference.repository, expected: reference.digest, subject: "image \(reference)")
  }

  /// The manifest an index points to.
  package func manifest(_ descriptor: Descriptor, of reference: ImageReference) async throws -> FetchedManifest {
    try await manifest(
      descriptor.digest.description, of: reference.repository, expected: descriptor.digest,
      subject: "manifest \(descriptor.digest) of \(reference)")
  }

  /// Fetches an image's configuration for inspection only. Unlike a pull, this neither verifies nor stores it.
  func configuration(_ descriptor: Descriptor, of reference: ImageReference) async throws -> [UInt8] {
    let subject = "the configuration of \(reference)"
    return try await retrying {
      try await get(
        "blobs/\(descriptor.digest)", of: reference.repository, subject: subject, capability: .pull, headers: [:]
      ) { try await Self.collect($0, limit: Self.maximumManifest, endpoint: $1, subject: subject) }
    }
  }

  private func manifest(_ identifier: String, of repository: String, expected: Digest?, subject: String) async throws
    -> FetchedManifest
  {
    let headers = Self.manifestHeaders
    return try await retrying {
      try await get(
        "manifests/\(identifier)", of: repository, subject: subject, capability: expected == nil ? .resolve : .pull,
        headers: headers
      ) {
        response, endpoint in
        let bytes = try await Self.collect(response, limit: Self.maximumManifest, endpoint: endpoint, subject: subject)
        let digest = Digest(of: bytes)
        let claimed = try? response.headers.first(name: "Docker-Content-Digest").map { text in try Digest(text) }
        if let wanted = expected ?? claimed, wanted != digest {
          throw RegistryFailure(
            error: WarrenError(
              .dataLoss,
              "the registry \(endpoint.authority) sent \(digest) for \(subject), which should be \(wanted): try again, or report it to its operator."
            ),
            isTransient: true)
        }
        let type = try Self.mediaType(of: bytes, header: response.headers.first(name: "Content-Type"), subject: subject)
        return FetchedManifest(
          descriptor: Descriptor(mediaType: type, digest: digest, size: Int64(bytes.count)), bytes: bytes)
      }
    }
  }

  static func collect(_ response: HTTPClientResponse, limit: Int, endpoint: RegistryEndpoint, subject: String)
    async throws -> [UInt8]
  {
    let tooLarge = RegistryFailure(
      .resourceExhausted,
      "\(subject) is larger than \(limit >> 20) MiB, which is refused: the registry \(endpoint.authority) is broken.")
    if let length = response.headers.first(name: "Content-Length").flatMap({ Int($0) }), length > limit {
      throw tooLarge
    }
    do { return Array(try await response.body.collect(upTo: limit).readableBytesView) } catch is NIOTooManyBytesError {
      throw tooLarge
    } catch {
      try Task.checkCancellation()
      throw RegistryFailure.truncated(subject, endpoint: endpoint.authority, error)
    }
  }

  /// Returns the media type from the HTTP header, or else from the document, as some registries state it only there.
  private static func mediaType(of bytes: [UInt8], header: String?, subject: String) throws -> String {
    struct Peek: Decodable {
      var schemaVersion: Int?
      var mediaType: String?
      var manifests: [Descriptor]?
      var layers: [Descriptor]?
    }
    func isKnown(_ type: String) -> Bool { MediaType.isIndex(type) || MediaType.isManifest(type) }
    let named = header.map { String($0.prefix { $0 != ";" }) }
    if let named, isKnown(named) { return named }
    if let peek = try? JSONDecoder().decode(Peek.self, from: Data(bytes)), peek.schemaVersion == 2 {
      if let type = peek.mediaType, isKnown(type) { return type }
      if peek.manifests != nil { return MediaType.ociIndex }
      if peek.layers != nil { return MediaType.ociManifest }
    }
    throw WarrenError(
      .failedPrecondition,
      "\(subject) is not an image that can be run here (it is \"\(named ?? "of unknown type")\"): push it again with a current tool."
    )
  }
}
