/// An OCI index: a list of manifests, either one for each platform of an image, or those in an OCI layout.
/// https://github.com/opencontainers/image-spec/blob/main/image-index.md
package struct Index: Hashable, Sendable, Codable {
  package var schemaVersion: Int
  package var mediaType: String?
  package var manifests: [Descriptor]
  package var annotations: [String: String]?

  package init(mediaType: String? = MediaType.ociIndex, manifests: [Descriptor]) {
    schemaVersion = 2
    self.mediaType = mediaType
    self.manifests = manifests
  }

  /// The manifest that best matches `host`. If none matches, an entry without a platform is returned, and the caller
  /// must check the platform in that image's configuration.
  /// - Throws: an `OCIError` that lists the available platforms.
  package func manifest(for host: Platform) throws(OCIError) -> Descriptor {
    let images = manifests.filter { MediaType.isManifest($0.mediaType) || MediaType.isIndex($0.mediaType) }
    let ranked = images.compactMap { entry in entry.platform.flatMap { host.rank(of: $0) }.map { (entry, $0) } }
    if let best = ranked.min(by: { $0.1 < $1.1 }) { return best.0 }
    if let unnamed = images.first(where: { $0.platform == nil }) { return unnamed }
    let available = images.compactMap(\.platform).filter { $0.os != "unknown" }.map(\.description)
    throw OCIError(
      "the image has no variant for \(host)"
        + (available.isEmpty ? "" : "; available: \(Set(available).sorted().joined(separator: ", "))"))
  }
}
