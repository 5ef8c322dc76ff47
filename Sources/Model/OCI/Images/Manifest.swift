/// One image for one platform: its configuration and its layers, lowest first.
/// https://github.com/opencontainers/image-spec/blob/main/manifest.md
package struct Manifest: Hashable, Sendable, Codable {
  package var schemaVersion: Int
  /// Docker requires the media type, and OCI makes it optional.
  package var mediaType: String?
  package var config: Descriptor
  package var layers: [Descriptor]
  package var annotations: [String: String]?

  package init(mediaType: String?, config: Descriptor, layers: [Descriptor]) {
    schemaVersion = 2
    self.mediaType = mediaType
    self.config = config
    self.layers = layers
  }

  /// The limit for the total size of the layers and the configuration: one pebibyte.
  private static let mostBytes: Int64 = 1 << 50

  /// - Throws: `OCIError` if Warren cannot run this image: it is an artifact, or has an unknown layer type or an
  ///   impossible size.
  package func validate() throws(OCIError) {
    guard schemaVersion == 2 else {
      throw OCIError("the image manifest has schema version \(schemaVersion); only version 2 is supported")
    }
    guard MediaType.isConfig(config.mediaType) else {
      throw OCIError("it is not a container image: its configuration is of type \"\(config.mediaType.clipped)\"")
    }
    // Bound the total, so that code which adds up the sizes cannot overflow.
    var room = Self.mostBytes
    for descriptor in layers + [config] {
      guard 0...room ~= descriptor.size else {
        throw OCIError("the image manifest gives \(descriptor.digest) the size \(descriptor.size)")
      }
      room -= descriptor.size
    }
    for layer in layers where !MediaType.isLayer(layer.mediaType) {
      throw OCIError("layer \(layer.digest) is of type \"\(layer.mediaType.clipped)\", which cannot be unpacked")
    }
  }
}
