import ClusterModel
import FoundationEssentials
import ImageArchives
package import OCI

/// A manifest or an index, exactly as the registry sent it.
package struct FetchedManifest: Sendable {
  package var descriptor: Descriptor
  package var bytes: [UInt8]

  /// - Parameter subject: names the document in the error for an unsupported type.
  init(_ bytes: [UInt8], contentType: String?, subject: String) throws {
    let type = try Self.mediaType(of: bytes, header: contentType, subject: subject)
    descriptor = Descriptor(mediaType: type, digest: Digest(of: bytes), size: Int64(bytes.count))
    self.bytes = bytes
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
