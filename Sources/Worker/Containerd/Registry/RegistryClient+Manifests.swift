import AsyncHTTPClient
import ClusterModel
import ImageArchives
import NIOCore
import NIOHTTP1
package import OCI
import RegistryHosts

extension RegistryClient {
  /// The size limit of a manifest, which is the same limit that registries apply.
  package static let maximumManifest = 4 << 20

  private static var manifestHeaders: HTTPHeaders {
    let types = [MediaType.ociIndex, MediaType.ociManifest, MediaType.dockerIndex, MediaType.dockerManifest]
    return ["Accept": types.joined(separator: ", ")]
  }

  /// Gets a reference's digest with HEAD, which Docker Hub does not count as a pull.
  /// - Returns: nil if the registry refuses HEAD or names no digest. Only a response to GET can say why it refuses.
  package func digest(of reference: ImageReference) async throws -> Digest? {
    try await retrying {
      do {
        return try await get(
          "manifests/\(reference.identifier)", of: reference.repository, subject: "image \(reference)",
          capability: reference.digest == nil ? .resolve : .pull, headers: Self.manifestHeaders, method: .HEAD
        ) { response, _ in
          reference.digest ?? (try? Digest(response.headers.first(name: "Docker-Content-Digest") ?? ""))
        }
      } catch let failure as RegistryFailure where !failure.isTransient && !failure.isUnanswered { return nil }
    }
  }

  /// Fetches the manifest or index that a reference currently points to.
  package func resolve(_ reference: ImageReference) async throws -> FetchedManifest {
    try await manifest(
      reference.identifier, of: reference.repository, expected: reference.digest, subject: "image \(reference)")
  }

  /// Fetches a manifest or an index of the reference's repository by its digest.
  package func manifest(_ digest: Digest, of reference: ImageReference) async throws -> FetchedManifest {
    try await manifest(
      digest.description, of: reference.repository, expected: digest, subject: "manifest \(digest) of \(reference)")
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
        let contentType = response.headers.first(name: "Content-Type")
        if contentType?.hasPrefix("text/html") == true, bytes.first != UInt8(ascii: "{") {
          throw RegistryFailure(
            .unavailable,
            "\(endpoint.authority) sent a web page in place of \(subject): "
              + "check the registry's name, and whether the network has a login page or a filter.")
        }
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
        return try FetchedManifest(bytes, contentType: contentType, subject: subject)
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
      throw RegistryFailure.truncated(subject, from: "the registry \(endpoint.authority)", error)
    }
  }
}
