import ClusterModel
import ImageArchives
import NIOCore
import OCI

/// Loads image archives into containerd. A load runs under one lease, so a broken archive leaves nothing behind.
struct ImageLoader: Sendable {
  let installer: ImageInstaller
  var source = ImageNames.Source.archive
  var isSpare = false

  private var content: ContentStore { installer.content }

  /// - Returns: the names of the images, sorted.
  func load(_ archive: AsyncThrowingStream<[UInt8], any Error>) async throws -> [String] {
    let names = ImageNames(client: installer.client)
    let before = isSpare ? try await names.all() : []
    return try await installer.leases.with(collect: true) { lease in
      let stored = try await Decompression.read(archive) { plain in
        try await ImageArchive(reading: plain) { try await store($0, $1, lease: lease) }
      }
      for digest in stored.omitted { try await content.keep(digest, in: lease) }
      // Check every image before naming the first one.
      var ready: [(name: String, target: Descriptor, parts: ImageInstaller.Parts)] = []
      for image in try stored.images(for: installer.platform) {
        var (target, newManifest) = try image.source.target()
        if target.size < 0, stored.omitted.contains(target.digest) { target = try await storedTarget(target.digest) }
        if let newManifest { try await content.store(newManifest, as: target, lease: lease) }
        ready.append(("\(image.name)", target, try await checkedParts(of: target, name: image.name)))
      }
      for image in ready {
        if isSpare { try await prepareSpare(image.name, image.parts, namesBefore: before, lease: lease) }
        try await names.keepPrevious(image.name, unless: image.target.digest, lease: lease)
        _ = try await installer.install(
          image.parts, as: image.name, target: image.target, from: source, lease: lease)
        if isSpare { try await names.markAsSpare(image.name) }
      }
      return ready.map(\.name).sorted()
    }
  }

  /// Unpacks a spare copy, which may take long.
  /// - Throws: `conflict` if the name has got an image meanwhile. A spare copy must not undo a user's load or pull.
  private func prepareSpare(
    _ name: String, _ parts: ImageInstaller.Parts, namesBefore: [ImageNames.Entry], lease: String
  ) async throws {
    try await installer.unpack(parts, lease: lease) { _ in }
    let now = try await ImageNames(client: installer.client).entry(name)
    guard name.contains("@") || now?.target.digest == namesBefore.first(where: { $0.name == name })?.target.digest
    else { throw WarrenError(.conflict, "the image \(name) was replaced while its spare copy arrived") }
  }

  /// Returns the descriptor of a stored image. An archive from `docker tag` gives a digest, but no media type or size.
  private func storedTarget(_ digest: Digest) async throws -> Descriptor {
    let targets = try await ImageNames(client: installer.client).all().map(\.target)
    if let target = targets.first(where: { $0.digest == digest }) { return target }
    throw WarrenError(.notFound, "there is no image \(digest) on this node: see warren image list.")
  }

  /// Streams one file into the content store. A blob in an OCI layout is verified against the digest in its file name.
  private func store(_ entry: TarReader.Entry, _ reader: TarReader, lease: String) async throws
    -> ImageArchive.StoredFile
  {
    let expected = ImageArchive.digest(ofBlobAt: entry.path)
    var head = try await reader.read() ?? ByteBuffer()
    // Read enough bytes to detect the compression. The result affects the manifest's digest, so it must not depend on
    // how the input is split into chunks.
    while head.readableBytes < Decompression.magicBytes, let more = try await reader.read() {
      head.writeImmutableBuffer(more)
    }
    let first = head
    let compression = Decompression(magic: Array(first.readableBytesView.prefix(Decompression.magicBytes)))
    let ref = "\(lease)-\(entry.path)"
    let ingest = Ingest(client: installer.client, ref: ref, total: entry.size, expected: expected, lease: lease)
    do {
      let digest = try await ingest.run { session in
        try await session.writeSkippingStored(first)
        while let chunk = try await reader.read() { try await session.writeSkippingStored(chunk) }
        return try await session.commit(labels: [:])
      }
      return .init(digest: digest, size: entry.size, compression: compression)
    } catch let error as WarrenError where error.code == .alreadyExists {
      guard let digest = expected ?? Ingest.existingBlob(in: error) else { throw error }
      try await content.keep(digest, in: lease)
      return .init(digest: digest, size: entry.size, compression: compression)
    } catch let error as WarrenError where error.code == .failedPrecondition && expected != nil {
      await content.abort(ref)
      throw TarReader.damaged("the content of \(entry.path) does not have that digest")
    }
  }

  /// - Throws: `WarrenError` naming what the archive lacks.
  private func checkedParts(of target: Descriptor, name: ImageReference) async throws -> ImageInstaller.Parts {
    let parts: ImageInstaller.Parts
    do { parts = try await installer.parts(of: target, name: "\(name)") } catch let error as WarrenError
      where error.code == .notFound
    {
      throw TarReader.damaged("a manifest or the configuration of image \(name) is missing from it")
    }
    for layer in parts.manifest.layers {
      guard let size = try await content.size(of: layer.digest) else {
        throw TarReader.damaged("layer \(layer.digest) of image \(name) is missing from it")
      }
      guard size == layer.size else {
        throw TarReader.damaged("layer \(layer.digest) of image \(name) has \(size) bytes instead of \(layer.size)")
      }
    }
    return parts
  }
}
