import ClusterModel
import OCI

/// Installs an image whose content is in containerd: selects the platform, links the blobs, unpacks and names it.
struct ImageInstaller: Sendable {
  let client: ContainerdClient
  let leases: Leases
  let platform: Platform
  let snapshotter: String

  var content: ContentStore { ContentStore(client: client) }

  /// The manifest and configuration of an image for this node's platform.
  struct Parts: Sendable {
    /// The OCI indexes on the path from the image's name to its manifest. There is usually one, or none.
    var indexes: [Digest] = []
    var manifestDescriptor: Descriptor
    var manifest: Manifest
    var config: ImageConfig

    /// The total bytes of the manifest, the configuration and the layers.
    var size: Int64 { manifestDescriptor.size + manifest.config.size + manifest.layers.reduce(0) { $0 + $1.size } }
  }

  /// Reads the manifest and configuration of `target` for this platform.
  /// - Throws: `WarrenError`: `.notFound` if a part is not in containerd, `.failedPrecondition` if the image does not
  ///   support this platform.
  func parts(of target: Descriptor, name: String) async throws -> Parts {
    try check(target, name: name)
    var current = target
    var indexes: [Digest] = []
    while MediaType.isIndex(current.mediaType) {
      guard indexes.count < 4 else {
        throw WarrenError(.invalidArgument, "the index of image \(name) is nested too deeply: build the image again.")
      }
      indexes.append(current.digest)
      current = try choose(from: try await content.decode(Index.self, current.digest), name: name)
    }
    let manifest = try await content.decode(Manifest.self, current.digest)
    try check(manifest, name: name)
    let config = try await content.decode(ImageConfig.self, manifest.config.digest)
    try check(config, name: name)
    return Parts(indexes: indexes, manifestDescriptor: current, manifest: manifest, config: config)
  }

  func choose(from index: Index, name: String) throws -> Descriptor {
    let chosen: Descriptor
    do { chosen = try index.manifest(for: platform) } catch {
      throw WarrenError(
        .failedPrecondition,
        "cannot run image \(name) on this node: \(error). Build it for \(platform), or place the service on other nodes.",
        cause: PlatformMismatch())
    }
    try check(chosen, name: name)
    return chosen
  }

  /// Rejects an implausible size. Sizes are added up later, and an overflow would crash the process.
  private func check(_ document: Descriptor, name: String) throws {
    guard 0...Int64(ContentStore.maximumDocument) ~= document.size else {
      throw WarrenError(
        .failedPrecondition,
        "cannot run image \(name): its index gives \(document.digest) the size \(document.size). Build the image again."
      )
    }
  }

  func check(_ manifest: Manifest, name: String) throws {
    do { try manifest.validate() } catch {
      throw WarrenError(.failedPrecondition, "cannot run image \(name): \(error). Build the image with a current tool.")
    }
  }

  func check(_ config: ImageConfig, name: String) throws {
    guard platform.rank(of: config.platform) != nil else {
      throw WarrenError(
        .failedPrecondition,
        "cannot run image \(name) on this node: it is built for \(config.platform) and the node is \(platform). Build it for \(platform), or place the service on other nodes.",
        cause: PlatformMismatch())
    }
  }

  /// Unpacks and names an image. All content of `parts` must already be in containerd.
  func install(
    _ parts: Parts, as name: String, target: Descriptor, from source: ImageNames.Source?, lease: String
  ) async throws -> PreparedImage {
    try await unpack(parts, lease: lease) { _ in }
    return try await self.name(parts, name, target: target, from: source, lease: lease)
  }

  /// - Parameter before: called with a layer's number before that layer is unpacked. It may wait for the layer's blob.
  func unpack(_ parts: Parts, lease: String, before: (_ layer: Int) async throws -> Void) async throws {
    let top = try await Unpacker(client: client, snapshotter: snapshotter)
      .unpack(parts.manifest, parts.config, lease: lease, before: before)
    try await content.label(parts.manifest.config.digest, ["containerd.io/gc.ref.snapshot.\(snapshotter)": "\(top)"])
  }

  /// Names an unpacked image, which protects its content from garbage collection.
  func name(
    _ parts: Parts, _ name: String, target: Descriptor, from source: ImageNames.Source?, lease: String
  ) async throws -> PreparedImage {
    var below = parts.manifestDescriptor.digest
    for index in parts.indexes.reversed() {
      try await content.label(index, ["containerd.io/gc.ref.content.m.0": "\(below)"])
      below = index
    }
    var edges = ["containerd.io/gc.ref.content.config": "\(parts.manifest.config.digest)"]
    for (number, layer) in parts.manifest.layers.enumerated() {
      edges["containerd.io/gc.ref.content.l.\(number)"] = "\(layer.digest)"
    }
    try await content.label(parts.manifestDescriptor.digest, edges)
    try await ImageNames(client: client).set(name, to: target, from: source, lease: lease)
    return prepared(parts, name: name, target: target)
  }

  /// The entry's image if it is complete and unpacked; otherwise nil.
  func installed(_ entry: ImageNames.Entry) async throws -> PreparedImage? {
    guard let parts = try await unlessMissing({ try await parts(of: entry.target, name: entry.name) }) else {
      return nil
    }
    let image = prepared(parts, name: entry.name, target: entry.target)
    guard !image.chainID.isEmpty, try await isUnpacked(image) else { return nil }
    return image
  }

  /// Whether the snapshots of a previously prepared image still exist.
  func isUnpacked(_ image: PreparedImage) async throws -> Bool {
    try await Unpacker(client: client, snapshotter: image.snapshotter).exists(image.chainID)
  }

  private func prepared(_ parts: Parts, name: String, target: Descriptor) -> PreparedImage {
    let top = Digest.chainIDs(of: parts.config.diffIDs).last?.description ?? ""
    return PreparedImage(
      reference: name, digest: "\(target.digest)", config: parts.config, chainID: top, snapshotter: snapshotter)
  }
}
